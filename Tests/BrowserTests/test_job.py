"""The web UI in Chromium without a window, against three real nodes on loopback.

Submits a job by drawing a box and choosing among the scenes of a catalogue, watches it run, kills its coordinator,
waits until the cluster page says so and the job is complete, opens the result on the map, clicks a pixel and compares
it with the COG. Also: a page of another site commands no node, and a private node asks for its token.
"""
import datetime
import functools
import http.server
import subprocess
import threading
import urllib.request
import zipfile

from playwright.sync_api import expect

import catalogue
from cluster import free_port, until
from harness import WORK
from nodes import FORM_BACKDROP, LARGE_WINDOW, Node, all_answered, at_rest, estimate, granules, shoot, skip_backdrop


def press(page, *keys):
    """Presses keys one by one. Leaflet ignores an arrow key while the map is still moving."""
    for key in keys:
        page.keyboard.press(key)
        if key.startswith("Arrow"):
            expect(page.locator(".leaflet-pan-anim")).to_have_count(0)


def sides(page):
    """The area in the form: north, west, south, east."""
    return [float(page.locator(f"input[name={name}]").input_value()) for name in ("north", "west", "south", "east")]


def type_paths(page, scenes):
    """The form with typed paths: the estimate shows where they lie, and a box is drawn there with the mouse."""
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join(scenes))
    page.get_by_role("button", name="Estimate").click()
    expect(page.locator(".estimate")).to_contain_text("task")
    expect(page.locator(".footprint")).to_have_count(len(scenes))
    page.get_by_role("button", name="Draw a box").click()
    area = page.locator(".new .map").bounding_box()
    x, y = area["x"], area["y"]
    page.mouse.move(x + area["width"] * 0.3, y + area["height"] * 0.3)
    page.mouse.down()
    page.mouse.move(x + area["width"] * 0.5, y + area["height"] * 0.5, steps=6)
    page.mouse.move(x + area["width"] * 0.7, y + area["height"] * 0.7, steps=6)
    page.mouse.up()
    north, west, south, east = sides(page)
    assert north > south and west < east, f"the box has the sides {north, west, south, east}"


def search_by_keyboard(page, shots):
    """A job from a place and dates without a pointer: draw the box, search, untick a scene, estimate, start."""
    page.get_by_label("Search by date").check()
    page.locator("input[name=from]").fill("2024-01-01")
    page.locator("input[name=to]").fill("2024-12-31")
    page.locator("input[name=cloud]").fill("100")
    page.get_by_role("button", name="Draw a box").focus()
    press(page, "Enter", *["ArrowLeft"] * 3, *["ArrowUp"] * 3, "Enter")
    press(page, *["ArrowRight"] * 6, *["ArrowDown"] * 6, "Enter")
    north, west, south, east = sides(page)
    assert north > south and west < east, f"the box has the sides {north, west, south, east}"
    ticks = page.locator(".found .scene:not(.day) input")
    expect(ticks).to_have_count(2)
    expect(page.locator(".new")).to_contain_text("2024-01: 0 of 6 expected passes")
    ticks.first.scroll_into_view_if_needed()  # pictures are loaded when they are in view
    expect(page.locator(".found img").first).to_be_visible()
    ticks.first.focus()
    press(page, "Space")
    expect(page.locator(".new")).to_contain_text("1 of 2 scenes")
    for row, opacity in enumerate(["0.5", "1"]):
        expect(page.locator(".found .scene .name").nth(row)).to_have_css("opacity", opacity)
    estimate(page)
    shoot(page, shots, "new")
    page.get_by_text("Title, compositing and grid").focus()
    press(page, "Enter")
    page.get_by_label("Title").fill("Drawn by a robot")
    # With such fine pixels, the small scenes give more tasks than the nodes may render before the kill.
    page.locator("input[name=resolution]").fill("2.5")
    page.get_by_role("button", name="Start").focus()
    press(page, "Enter")


def compare_pixel(page, node, job, work):
    """A click on the map tells what the COG has there."""
    area = page.locator(".leaflet-container").bounding_box()
    # The ticked scene has the left part of the area, and the lists lie over the right part of the map.
    for across, down in ((0.25, 0.5), (0.2, 0.45), (0.3, 0.55), (0.2, 0.4), (0.3, 0.6)):
        page.mouse.click(area["x"] + area["width"] * across, area["y"] + area["height"] * down)
        # The previous popup fades out, and may still receive its value meanwhile.
        expect(page.locator(".popup")).to_have_count(1)
        value = page.locator(".popup .value").first
        value.wait_for()
        if value.inner_text() != "–":
            break
    shown = float(value.get_attribute("data-value"))
    places = page.locator(".popup dl").last.locator("dd").all_inner_texts()
    column, row = (int(text) for text in places[1].split(","))
    cog = work / "ndvi.tif"
    with urllib.request.urlopen(f"http://127.0.0.1:{node.web}/artifacts/{job}/ndvi.tif") as answer:
        cog.write_bytes(answer.read())
    found = subprocess.run(
        ["gdallocationinfo", "-valonly", str(cog), str(column), str(row)],
        capture_output=True, text=True, check=True).stdout
    assert abs(float(found) - shown) < 1e-6, f"the page says {shown}, the COG {found.strip()} at {column}, {row}"
    print(f"browser: pixel {column}, {row}: the page says {shown}, the COG {found.strip()}")
    # Among the scenes at the pixel the one that the mosaic shows is marked.
    chosen = page.locator(".dock tr.chosen td")
    expect(chosen).to_contain_text(f"{shown:.4f}")


def find_job(page, node, job, shots):
    """The list of jobs: a search by title leads to the job."""
    page.goto(f"http://127.0.0.1:{node.web}/#/jobs")
    page.get_by_label("Search jobs").fill("nothing of that name")
    expect(page.locator(".joblist a")).to_have_count(0)
    page.get_by_label("Search jobs").fill("robot complete")
    row = page.locator(".joblist a")
    expect(row).to_have_count(1)
    expect(row.locator(".date")).to_contain_text(str(datetime.date.today().year))
    shoot(page, shots, "jobs")
    row.click()
    page.wait_for_url(f"**/#/job/{job}")


def look_aside(page):
    """A page looks the same whichever was shown before it."""
    page.evaluate("location.hash = '#/new'")
    form = page.locator(".new form")
    form.wait_for()
    box = form.bounding_box()
    assert box["x"] > 600 and box["width"] < 500, f"the form is not beside the map: {box}"
    # A map may be left while it zooms: the test sees what the browser says of it.
    page.evaluate("document.querySelector('.leaflet-control-zoom-in').click(); history.back()")


def hurry(page, job):
    """Pages that are left before they are complete leave nothing behind, and the link past the menu stays here."""
    with all_answered(page):
        for name in (f"job/{job}", "share", "new", "map", "cluster"):
            page.evaluate("name => { location.hash = '#/' + name; }", name)
        expect(page.locator("main h1")).to_have_text("Cluster")
    expect(page.locator("main h1")).to_have_text("Cluster")
    expect(page.locator("main .map")).to_have_count(0)
    assert page.url.endswith("#/cluster") and page.title() == "Cluster · Arbutus", (page.url, page.title())
    page.locator(".skip").focus()
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_be_focused()
    assert page.url.endswith("#/cluster"), f"the link past the menu led to {page.url}"
    page.evaluate("job => { location.hash = '#/job/' + job; }", job)


def download(page, work):
    """The links on the job's page give the mosaic's files."""
    for name, file in (("GeoTIFF", "one.tif"), ("All as ZIP", "all.zip")):
        with page.expect_download() as waiting:
            page.get_by_role("link", name=name).click()
        waiting.value.save_as(work / file)
    with zipfile.ZipFile(work / "all.zip") as archive:
        assert archive.testzip() is None, "the archive is damaged"
        assert archive.read("ndvi.tif") == (work / "one.tif").read_bytes(), "two files for one link"


def press_enter(page):
    """The pixel in the middle of the map, without a pointer; Escape leads back to the map."""
    page.keyboard.press("Escape")
    area = page.locator(".leaflet-container")
    area.focus()
    page.keyboard.press("Enter")
    expect(page.locator(".popup .value").first).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(".popup")).to_have_count(0)
    expect(area).to_be_focused()


def test_a_page_of_another_site_starts_no_job(new_context, start_nodes):
    """A page of another site hands in a job, with and without asking ahead."""
    [node] = start_nodes(1)
    folder = WORK / "other-site"
    folder.mkdir(parents=True, exist_ok=True)
    folder.joinpath("index.html").write_text("<title>Another site</title>")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(folder))
    site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=site.serve_forever, daemon=True).start()
    page = new_context().new_page()
    page.goto(f"http://localhost:{site.server_port}/")
    for host in ("127.0.0.1", "localhost"):
        for mode, kind in (("no-cors", "text/plain"), ("cors", "application/json")):
            page.evaluate("""([address, mode, kind]) => fetch(address, { method: 'POST', mode, headers: { 'Content-Type': kind },
              body: '{"inputs":{"scenes":["/nowhere"],"title":"from another site"}}' }).catch(() => {})""",
                          [f"http://{host}:{node.web}/processes/mosaic/execution", mode, kind])
    page.close()
    site.shutdown()
    assert not node.get("/jobs")["jobs"], "a page of another site started a job"


def test_a_private_node_asks_for_its_token(new_context):
    """A node that wants its token for reading: the page asks for it, and its streams read with a cookie."""
    token = WORK / "web.token"
    token.touch(mode=0o600)
    token.write_text("secret word\n")
    port, web = free_port(), free_port()
    node = Node(WORK / "private", port, web, port,
                {"ARBUTUS_WEB_TOKEN_FILE": str(token), "ARBUTUS_WEB_PRIVATE": "true"})
    address = f"http://127.0.0.1:{web}"
    try:
        until("the private node is ready", lambda: urllib.request.urlopen(f"{address}/readyz").status == 200)
        context = new_context()
        page = context.new_page()
        page.goto(address)
        page.get_by_role("button", name="Cancel").click()
        page.get_by_role("button", name="Enter the token").click()
        for word, outcome in (("secret worm", "This token is wrong"), ("secret word", None)):
            page.get_by_label("Token").fill(word)
            page.get_by_role("button", name="Continue").click()
            if outcome:
                expect(page.locator("dialog")).to_contain_text(outcome)
        # This line comes by an event stream.
        expect(page.locator("#here")).to_contain_text("1 of 1 nodes alive")
        # Another tab reads at once, and is asked for the token when it writes.
        other = context.new_page()
        other.goto(f"{address}/#/cluster")
        expect(other.locator("#here")).to_contain_text("1 of 1 nodes alive")
        other.on("dialog", lambda dialog: dialog.accept())
        other.get_by_role("button", name="Drain").click()
        expect(other.get_by_label("Token")).to_be_visible()
    finally:
        node.kill()


def test_a_job_is_drawn_watched_and_survives_its_coordinator(new_page, start_nodes, sample, shots):
    folder, work = sample(512), WORK
    scenes = granules(folder)
    # The job waits for the kill: a mosaic that has only just ended may lie on the coordinator alone.
    (work / "hold").write_text("2")
    services = {"ARBUTUS_SOURCES_EARTH_SEARCH_URL": catalogue.serve(folder), "ARBUTUS_HOLD": str(work / "hold")}
    nodes = start_nodes(3, services)
    home = nodes[0]
    page = new_page(viewport=LARGE_WINDOW)
    skip_backdrop(page, FORM_BACKDROP)
    problems = []
    page.on("console", lambda message: problems.append(message.text)
            if message.type == "error" and "Failed to load resource" not in message.text else None)
    page.goto(f"http://127.0.0.1:{home.web}/#/new")
    type_paths(page, scenes)
    search_by_keyboard(page, shots)
    page.wait_for_url("**/#/job/*")
    job = page.url.split("/")[-1]
    until("a task is done", lambda: home.get(f"/jobs/{job}/tasks").get("progress", {}).get("done", 0) > 2)
    assert len(home.get(f"/jobs/{job}/tasks")["tasks"]) > 2 * len(nodes), "the job could end before the kill"
    expect(page.locator(".chip").first).to_have_text("Running")
    shoot(page, shots, "job-running")
    # The coordinator dies; if it is the node that shows the page, another one leads by its own page.
    leader = home.get(f"/jobs/{job}")["coordinator"]
    ids = {node.get("/members")["node"]: node for node in nodes}
    victim = ids[leader]
    if victim is home:
        home = next(node for node in nodes if node is not victim)
        page.goto(f"http://127.0.0.1:{home.web}/#/job/{job}")
        expect(page.locator(".chip").first).to_have_text("Running")
    victim.kill()
    expect(page.locator(".head .news")).to_contain_text(f"took over as coordinator from {victim.folder.name}.")
    (work / "hold").unlink()
    page.goto(f"http://127.0.0.1:{home.web}/#/cluster")
    row = page.locator(f'tr[data-node="{leader}"][data-state]')
    expect(row).to_have_attribute("data-state", "dead")
    expect(row).to_contain_text("no answer for")
    expect(page.locator('tr[data-state="alive"] svg.activity')).to_have_count(4)
    expect(page.locator('.events li[data-kind="died"]')).to_contain_text("was declared dead")
    expect(page.locator('.events li[data-kind="takeover"] a')).to_have_attribute("href", f"#/job/{job}")
    expect(page.locator(".lane .is-dead")).to_have_count(1)
    until("the job is complete", lambda: home.get(f"/jobs/{job}")["state"] == "complete")
    expect(page.locator(".resilience")).to_contain_text("Can I lose a node now? Yes.")
    expect(page.locator('tr[data-state="alive"] [data-label="Holds"]')).to_contain_text(["replica"] * 2)
    shoot(page, shots, "cluster-one-dead")
    page.goto(f"http://127.0.0.1:{home.web}/#/job/{job}")
    until("the job is complete", lambda: home.get(f"/jobs/{job}")["state"] == "complete")
    expect(page.locator(".chip").first).to_have_text("Complete")
    expect(page.locator("#job-limit, #job-summary").filter(has_text="Limited by")).to_have_count(1)
    shoot(page, shots, "job-complete")
    find_job(page, home, job, shots)
    look_aside(page)
    hurry(page, job)
    download(page, work)
    page.get_by_role("link", name="Open on the map").click()
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    at_rest(page.locator(".leaflet-container"))
    shoot(page, shots, "map")
    compare_pixel(page, home, job, work)
    shoot(page, shots, "map-point")
    press_enter(page)
    # The node of the page dies: the others are offered.
    home.kill()
    expect(page.locator("#banner")).to_contain_text("does not answer")
    shoot(page, shots, "node-gone")
    assert page.locator("#banner a").count() >= 1, "no other node is offered"
    assert not problems, f"the browser complains: {problems[:5]}"
