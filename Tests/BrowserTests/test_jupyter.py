"""A notebook map in a real JupyterLab. The browser can reach only Jupyter, as if the kernel were remote."""

import io
import re

import numpy as np
import pytest
from cluster import until
from lab import notebook, run_notebook
from nodes import screenshot
from PIL import Image
from playwright.sync_api import expect
from small_jobs import write

# The cell removes the base map, whose tiles come from the internet.
CELL = """import arbutus_eo as ab
options = dict(index="rain", each="month", range=(0, 4), colormap="viridis")
m = ab.run("rain_*.tif", **options, out="out", progress=False).explore(name="Finished")
m.remove(m.layers[0])
m.inertia = False
ab.explore("rain_*.tif", **options, map=m, name="Draft")"""
PURPLE, YELLOW = (68, 1, 84), (253, 231, 37)


@pytest.fixture
def notebook_url():
    # The west has no rain. The east has 2 in June, and 4 in July.
    east = np.float32(np.arange(200) >= 100) + np.zeros((200, 1), "float32")
    write("rain_2024-06-01.tif", 2 * east)
    write("rain_2024-07-01.tif", 4 * east)
    with notebook(CELL) as url:
        yield url


def test_the_map_follows_the_mouse_through_the_kernel_alone(notebook_url, new_context, shots):
    context, blocked = new_context(has_basemap=True, viewport={"width": 1024, "height": 760}), []
    foreign = re.compile(f"^(?!{re.escape(notebook_url.partition('doc/')[0])})")
    context.route(foreign, lambda route: (blocked.append(route.request.url), route.abort()))
    page = context.new_page()
    run_notebook(page, notebook_url)
    frame = page.locator(".leaflet-container")
    finished, draft = (frame.locator(".leaflet-control", has_text=name) for name in ("Finished", "Draft"))
    expect(finished.get_by_role("img", name="Colour bar from 0 to 4")).to_be_visible()
    expect(draft).to_contain_text("In view: mean 2 on 400.32 ha")
    box = frame.bounding_box()
    x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2

    def colour(x, y):
        picture = page.screenshot(clip={"x": x, "y": y, "width": 4, "height": 4})
        return Image.open(io.BytesIO(picture)).convert("RGB").getpixel((0, 0))

    until("the rain is in the east", lambda: (colour(x - 60, y), colour(x + 60, y)) == (PURPLE, YELLOW))
    page.mouse.click(x + 30, y + 30)
    for panel in finished, draft:
        expect(panel).to_contain_text("Value: 4")
    finished.locator("select:visible").select_option("2024-06")
    expect(finished).to_contain_text("Value: 2")
    screenshot(page, shots, "map")

    # Two zooms to the west leave no rain in view.
    images = frame.locator(".leaflet-image-layer")
    for _ in range(2):
        former = images.first.get_attribute("src")
        page.mouse.dblclick(x - 120, y)
        expect(images.first).not_to_have_attribute("src", former)
        expect(frame.locator(".leaflet-zoom-anim")).to_have_count(0)
    page.mouse.move(x - 300, y)
    page.mouse.down()
    page.mouse.move(x - 100, y, steps=4)
    page.mouse.up()
    expect(draft).to_contain_text("In view: mean 0 on")
    assert images.evaluate_all("all => all.map((one) => one.src.slice(0, 14))") == ["data:image/png"] * 2
    assert not blocked
