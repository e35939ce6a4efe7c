"""The images on the page *New mosaic*: the background of the map, and the thumbnails of the scenes."""

import pytest
from cluster import until
from playwright.sync_api import expect


@pytest.fixture
def form(scene_node):
    """The URL of the form, on a node that has two scenes."""
    return f"{scene_node.address}/#/new"


def search_the_view(page, form):
    page.goto(form)
    expect(page.locator(".own-scenes")).to_have_count(2)
    page.get_by_role("button", name="Use this view").click()
    expect(page.locator(".found .scene:not(.day)")).to_have_count(2)


def test_moving_the_map_requests_one_background_at_a_time(page, form):
    held = []
    page.route("**/processes/mosaic/picture", lambda route: held.append(route))
    page.clock.install()
    search_the_view(page, form)
    # Playwright calls routes only while it is asked something, such as the title.
    until("the page requests a background", lambda: page.title() and held)
    for key in ("ArrowLeft", "ArrowRight", "ArrowLeft"):
        page.locator(".leaflet-container").press(key)
        # The page would send its request within this time.
        page.clock.run_for(1000)
    # Such a request would reach its route before this one is answered.
    page.evaluate("fetch('healthz').then(Boolean)")
    assert len(held) == 1

    page.route("**/processes/mosaic/picture", lambda route: route.continue_())
    with page.expect_request("**/processes/mosaic/picture") as second:
        held[0].continue_()
    assert second.value.post_data_json["inputs"]["found"]
    expect(page.locator("img.backdrop")).to_be_visible()


def test_the_next_search_requests_a_failed_thumbnail_again(page, form):
    page.route("**/search/quicklook", lambda route: route.fulfill(status=502))
    search_the_view(page, form)

    def shows(selector):
        page.locator(".found").evaluate("list => list.scrollIntoView({ block: 'center' })")
        return page.locator(selector).count() == 2

    until("both thumbnails have failed", lambda: shows(".found .thumb.none"))
    page.unroute("**/search/quicklook")
    page.get_by_role("button", name="Find scenes").click()
    until("both thumbnails are shown", lambda: shows(".found .thumb img"))
