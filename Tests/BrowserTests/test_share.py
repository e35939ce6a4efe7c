"""The page *Data share* in Chromium without a window, against two real nodes on loopback.

Adds a point with a photo without a connection, and finds it once at the nodes after connecting; changes it by two
people and joins their versions; imports a CSV file, and a Shapefile twice; puts a photo where it was taken; opens a
GeoTIFF on the map.
"""
import geopandas
from PIL import Image
from playwright.sync_api import expect

from cluster import until
from harness import WORK
from nodes import shoot

PLACES = "name;latitude;longitude;date\nHut;47,01;15,2;01.07.2024\nSpring;47,02;15,3;02.07.2024\nNowhere;;;\n"


def visit(page, node, name):
    """A person with a browser of their own, on the page."""
    page.goto(f"http://127.0.0.1:{node.web}/#/share")
    page.get_by_text("Files and your name").click()
    page.get_by_label("Your name").fill(name)
    page.get_by_text("Files and your name").click()
    return page


def tap_map(page, x, y):
    area = page.locator(".share .map").bounding_box()
    page.mouse.click(area["x"] + area["width"] * x, area["y"] + area["height"] * y)


def add_unconnected(page, node, photo):
    """A point with a photo waits in the browser, over a reload too, and is sent once."""
    # The page's own files are kept as soon as the browser has its service worker.
    until("the page can open without a connection", lambda: page.evaluate(
        "caches.match('/share-side.js').then(Boolean)"))
    page.context.set_offline(True)
    page.get_by_role("button", name="Point").click()
    tap_map(page, 0.5, 0.4)
    page.get_by_label("Name", exact=True).fill("Beech 7")
    page.get_by_label("Note").fill("Bark beetles")
    page.get_by_label("Add photos").set_input_files(photo)
    expect(page.locator(".photos img")).to_have_count(1)
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_text("Kept in this browser")).to_be_visible()
    page.reload()
    expect(page.get_by_text("1 change is waiting in this browser")).to_be_visible()
    assert node.get("/entries")["numberMatched"] == 0, "an entry came through without a connection"
    page.context.set_offline(False)
    expect(page.get_by_text("waiting in this browser")).to_have_count(0)
    page.reload()
    expect(page.get_by_role("option").filter(has_text="Beech 7")).to_be_visible()
    kept = page.evaluate("""async () => {
      const { outbox } = await import('/share-outbox.js');
      await outbox.begin();
      return outbox.changes.length;
    }""")
    assert kept == 0, "the browser would send the entry again"
    found = node.get("/entries")["features"]
    assert len(found) == 1, f"the entry is there {len(found)} times"
    assert len(found[0]["properties"]["photos"]) == 1, f"its photo is missing: {found[0]}"


def open_entry(page, name):
    page.get_by_role("option").filter(has_text=name).click()


def change_by_two(first, second, node, shots):
    """Both change the entry, one of them without a connection: nothing is lost, and one joins the versions."""
    for page in (first, second):
        expect(page.get_by_role("option").filter(has_text="Beech 7")).to_be_visible()
        open_entry(page, "Beech 7")
    first.context.set_offline(True)
    for page, field, text in ((second, "name", "Beech 8"), (first, "note", "Two trunks fell")):
        page.get_by_role("button", name="Edit").click()
        page.locator(f".view [name={field}]").fill(text)
        page.get_by_role("button", name="Save").click()
    until("the second change is at the node", lambda: node.get("/entries")["features"][0]["properties"]["name"]
          == "Beech 8")
    first.context.set_offline(False)
    first.get_by_role("button", name="Compare the versions").click()
    shoot(first, shots, "share-versions")
    first.get_by_label("Name of version").nth(1).check()
    chosen = first.locator(".versions label:has(:checked)").first.inner_text().strip()
    first.get_by_role("button", name="Merge the versions").click()
    until("the versions are joined", lambda: not node.get("/entries")["features"][0]["properties"].get("others"))
    joined = node.get("/entries")["features"][0]["properties"]
    assert joined["name"] == chosen, f"the name is {joined['name']}, not {chosen}"
    for line in ("Bark beetles", "Two trunks fell"):
        assert line in joined["note"], f"the note lost {line!r}: {joined['note']!r}"
    first.get_by_role("button", name="All entries").click()


def upload(page, *files):
    page.get_by_text("Files and your name").click()
    page.get_by_label("Upload files").set_input_files([str(file) for file in files])
    page.get_by_text("Files and your name").click()


def place_photo(page, node, photo):
    """A photo that knows where and when it was taken stands there."""
    exif = Image.Exif()
    exif.get_ifd(0x8769)[0x9003] = "2023:07:13 10:20:30"
    exif.get_ifd(0x8825).update({1: "S", 2: (33.0, 30.0, 36.0), 3: "W", 4: (70.0, 45.0, 0.0)})
    Image.new("RGB", (64, 48), "green").save(photo, exif=exif)
    known = {entry["id"] for entry in node.get("/entries")["features"]}
    page.get_by_text("Files and your name").click()
    page.get_by_label("Upload files").set_input_files(str(photo))
    page.get_by_label("Name", exact=True).fill("From a walk")
    page.get_by_role("button", name="Save").click()
    new = until("the photo is at the node", lambda: [
        entry for entry in node.get("/entries")["features"] if entry["id"] not in known])[0]
    assert new["geometry"] == {"type": "Point", "coordinates": [-70.75, -33.51]}, new
    assert new["properties"]["date"].startswith("2023-07-13"), new
    page.get_by_role("button", name="All entries").click()


def take_back(page, node, work):
    """An import can be undone, and what is listed can be deleted at once."""
    before = node.get("/entries")["numberMatched"]
    count = lambda: node.get("/entries")["numberMatched"]
    wrong = work / "wrong.csv"
    wrong.write_text(PLACES.replace("Hut", "Barn").replace("Spring", "Well"))
    upload(page, wrong)
    expect(page.get_by_text("wrong.csv: 2 entries added")).to_be_visible()
    page.locator(".note", has_text="wrong.csv").get_by_role("button", name="Undo the import").click()
    until("the import is undone", lambda: count() == before)
    page.get_by_label("Search", exact=True).fill("From a walk")
    page.locator("details", has_text="Files and your name").evaluate("details => { details.open = true; }")
    page.get_by_role("button", name="Delete my entry listed below").click()
    page.get_by_role("button", name="Press again to delete them for everybody").click()
    until("the entry is deleted", lambda: count() == before - 1)


def take_shapefile(page, node, work):
    """The files of a Shapefile are chosen together. The same again adds nothing until the reader wants it."""
    shape = geopandas.GeoDataFrame(
        {"nr": [1, 2], "Standort": ["Grüner See", "Ötscher"]},
        geometry=geopandas.points_from_xy([15.05, 15.2], [47.54, 47.86]), crs="EPSG:4326")
    shape.to_crs("EPSG:31287").to_file(work / "seen.shp", encoding="CP1252")
    files = [work / f"seen.{ending}" for ending in ("cpg", "dbf", "prj", "shp", "shx")]
    before = node.get("/entries")["numberMatched"]
    upload(page, *files)
    expect(page.get_by_text("seen.shp: 2 entries added")).to_be_visible()
    new = node.get("/entries")["features"][:2]
    assert [entry["properties"]["name"] for entry in new] == ["Grüner See", "Ötscher"], new
    assert [round(degrees, 5) for degrees in new[0]["geometry"]["coordinates"]] == [15.05, 47.54], new
    page.get_by_role("button", name="Close").last.click()
    upload(page, *files)
    expect(page.get_by_text("seen.shp was imported before")).to_be_visible()
    assert node.get("/entries")["numberMatched"] == before + 2, "the second import added entries"
    page.get_by_role("button", name="Import it again").click()
    expect(page.get_by_text("seen.shp: 2 entries added")).to_be_visible()
    assert node.get("/entries")["numberMatched"] == before + 4, "the reader's wish was not heard"


def open_overlay(page, raster):
    """A GeoTIFF becomes an entry whose picture lies on the map."""
    upload(page, raster)
    row = page.get_by_role("option").filter(has_text=raster.stem)
    expect(row).to_be_visible()
    expect(row).not_to_contain_text("Waiting")
    row.click()
    page.get_by_role("button", name="Open on the map").click()
    picture = page.locator(".leaflet-image-layer")
    expect(picture).to_be_visible()
    until("the picture is loaded", lambda: picture.evaluate("image => image.naturalWidth > 0"))
    page.get_by_role("button", name="All entries").click()


def test_entries_are_added_offline_merged_and_imported(new_page, start_nodes, sample, shots):
    raster, work = sorted(sample(128).rglob("*.tif"))[0], WORK
    nodes = start_nodes(2)
    first, second = visit(new_page(), nodes[0], "Ada"), visit(new_page(), nodes[1], "Grace")
    photo = work / "photo.jpg"
    first.screenshot(path=str(photo), type="jpeg")
    add_unconnected(first, nodes[0], photo)
    change_by_two(first, second, nodes[0], shots)
    places = work / "places.csv"
    places.write_text(PLACES)
    upload(first, places)
    expect(first.get_by_text("places.csv: 2 entries added")).to_be_visible()
    place_photo(first, nodes[0], work / "walk.jpg")
    open_overlay(first, raster)
    shoot(first, shots, "share")
    until("the other node has the same entries", lambda: nodes[1].get("/entries")["numberMatched"] == 5)
    take_back(first, nodes[0], work)
    take_shapefile(first, nodes[0], work)
