"""A private node under two paths of nginx: one that it removes from the URL, and one that it keeps."""

import subprocess
import urllib.request

from cluster import free_port, until
from harness import PROGRAM, WORK
from nodes import Node
from playwright.sync_api import expect

PORT, WEB, PORTAL = free_port(), free_port(), free_port()
SITE, PATHS = f"http://127.0.0.1:{PORTAL}", ["/user/soil/proxy/8480", "/node/vm1/8480"]
FOLDERS = "".join(
    f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
)
SETTINGS = f"""daemon off; master_process off; pid pid; events {{}}
http {{ {FOLDERS} log_format short '$request_uri'; access_log asked short; proxy_http_version 1.1;
  server {{ listen 127.0.0.1:{PORTAL};
    location {PATHS[0]}/ {{ proxy_pass http://127.0.0.1:{WEB}/; proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-Prefix {PATHS[0]}; }}
    location {PATHS[1]} {{ proxy_pass http://127.0.0.1:{WEB}; proxy_set_header Host $http_host; }}
}} }}"""


def visit(page, base, job):
    page.goto(f"{base}#/jobs")
    page.get_by_label("Token").fill("secret word")
    page.get_by_role("button", name="Continue").click()
    expect(page.locator("#here")).to_contain_text("1 of 1 nodes alive")  # by an event stream
    page.goto(f"{base}/#/job/{job}")
    expect(page.locator(".head")).to_contain_text("Owner: admin")
    with page.expect_download() as saved:
        page.get_by_role("link", name="All as ZIP").click()
    assert saved.value.failure() is None
    page.get_by_role("link", name="Open on the map").click()
    expect(page.get_by_role("button", name="Save as PNG")).to_be_attached()
    # The browser may have the tiles from the job's page, and then sends no request.
    tile = page.locator("img.leaflet-tile-loaded[src*='/tiles/']").first
    assert tile.evaluate("tile => tile.src").startswith(f"{base}/jobs/{job}/tiles/")
    for name in "new", "share":
        page.goto(f"{base}/#/{name}")
        expect(page.locator(f"link[href$='{name}.css']")).to_be_attached()
    item = page.request.get(f"{base}/stac/collections/mosaics/items/{job}").json()
    links = [
        one["href"] for one in [*item["assets"].values(), *item["links"]] if one["href"].startswith(SITE)
    ]
    assert len(links) > 3 and all(link.startswith(base) and page.request.get(link).ok for link in links), (
        links
    )
    assert [SITE + cookie["path"] for cookie in page.context.cookies()] == [base + "/"]


def test_pages_work_under_the_path_of_a_portal(new_page, sample):
    (WORK / "nginx.conf").write_text(SETTINGS)
    (WORK / "token").touch(0o600)
    (WORK / "token").write_text("secret word")
    settings = {"TOKEN_FILE": str(WORK / "token"), "PRIVATE": "true", "ADVERTISE": SITE + PATHS[1]}
    nginx = subprocess.Popen(["/usr/sbin/nginx", "-p", WORK, "-c", "nginx.conf", "-e", "errors"])
    node = Node(
        WORK / "vm1",
        PORT,
        WEB,
        PORT,
        {f"ARBUTUS_WEB_{key}": value for key, value in settings.items()},
    )
    try:
        until("the portal answers", lambda: urllib.request.urlopen(f"{SITE}{PATHS[0]}/readyz").status == 200)
        access = ["--node", SITE + PATHS[0], "--token-file", WORK / "token"]
        job = subprocess.check_output(
            [PROGRAM, "submit", min(sample(256).glob("S2*")), "--watch", *access], text=True
        ).split()[0]
        subprocess.run([PROGRAM, "fetch", job, "--out", WORK / "fetched", *access], check=True)
        for path in PATHS:
            # One visit is enough to show that the URLs of the base map are relative too.
            page = new_page(has_basemap=path == PATHS[0])
            visit(page, SITE + path, job)
            page.close()
        strays = [line for line in (WORK / "asked").read_text().split() if not line.startswith(tuple(PATHS))]
        assert not strays, strays
    finally:
        node.kill()
        nginx.kill()
        nginx.wait()
