"""The web UI has one session: it names the user, follows the role, and ends in all tabs."""

import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from administration import ADMIN, succeed, token_options, write_scene
from cluster import Cluster
from harness import WORK
from playwright.sync_api import expect


@contextlib.contextmanager
def private_node(folder, roles):
    """Yields the URL of a private node, the tokens of its users, and a job of ann."""
    with Cluster(folder, 1, folder, options=token_options(folder / "token")) as nodes:
        node = nodes.address(0)
        tokens = {
            name: succeed("token", "new", name, "--role", role, node=node) for name, role in roles.items()
        }
        scene = write_scene(folder / "a.tif")
        options = "--title=Plots", "--name=meadow", "--watch"
        job = succeed("submit", scene, *options, node=node, token=tokens["ann"]).split()[0]
        yield node, tokens | {"admin": ADMIN}, job


@pytest.fixture(scope="module")
def lab():
    """A private node for the tests that leave its tokens valid."""
    with private_node(WORK, {"ann": "submit", "bob": "submit", "screen": "read"}) as found:
        yield found


@pytest.fixture
def tab(new_context):
    return new_context().new_page()


def sign_in(tab, token):
    tab.get_by_label("Token").fill(token)
    tab.get_by_role("button", name="Continue").click()
    expect(tab.get_by_role("button", name="Sign out")).to_be_visible()


def test_pages_offer_what_the_role_may_do(lab, tab):
    node, tokens, job = lab
    tab.goto(f"{node}/#/cluster")
    for name, role in {"ann": "submit", "bob": "submit", "screen": "read", "admin": "admin"}.items():
        sign_in(tab, tokens[name])
        expect(tab.locator("#account")).to_contain_text(f"{name}Role: {role}")
        expect(tab.get_by_role("link", name="New job")).to_have_count(int(role != "read"))
        tab.goto(f"{node}/#/job/{job}")
        expect(tab.get_by_text("Owner: ann", exact=True)).to_be_visible()
        expect(tab.get_by_role("button", name="Delete")).to_have_count(int(name in ("ann", "admin")))
        expect(tab.locator(".namelist")).to_contain_text("Owner: ann")
        expect(tab.get_by_role("button", name="Remove")).to_have_count(int(name in ("ann", "admin")))
        tab.goto(f"{node}/#/cluster")
        expect(tab.locator("tr.alive")).to_be_visible()
        expect(tab.get_by_role("button", name="Drain")).to_have_count(int(role == "admin"))
        tab.get_by_role("button", name="Sign out").click()


@contextlib.contextmanager
def session_that_ends(tab, node, token):
    """Signs in and yields a second tab. After the block, the session must end in both tabs."""
    tab.goto(f"{node}/#/jobs")
    sign_in(tab, token)
    other = tab.context.new_page()
    other.goto(f"{node}/#/jobs")
    expect(other.get_by_text("Plots")).to_be_visible()
    yield other
    for page in tab, other:
        expect(page.get_by_label("Token")).to_be_visible()
        expect(page.get_by_text("Plots")).to_have_count(0)
    assert tab.request.get(f"{node}/jobs").status == 401


def test_signing_out_ends_the_session_in_all_tabs(lab, tab):
    node, tokens, _ = lab
    with session_that_ends(tab, node, tokens["ann"]) as other:
        other.get_by_role("button", name="Sign out").click()


def test_revoking_a_token_ends_its_session_in_all_tabs(lab, tab):
    node, _, _ = lab
    with session_that_ends(tab, node, succeed("token", "new", "eve", "--role", "submit", node=node)) as other:
        succeed("token", "revoke", "eve", node=node)
        expect(other.locator("dialog")).to_contain_text("was revoked")


def test_replacing_the_admin_token_ends_its_session_in_all_tabs(tab, tmp_path):
    with private_node(tmp_path, {"ann": "submit"}) as (node, _, _), session_that_ends(tab, node, ADMIN):
        (tmp_path / "token").write_text("another token")


def test_a_public_node_shows_its_pages_and_offers_to_sign_in(tab, tmp_path):
    with Cluster(tmp_path, 1, tmp_path, options=token_options(tmp_path / "token")[:2]) as nodes:
        tab.goto(f"{nodes.address(0)}/#/new")
        tab.locator("main").get_by_role("button", name="Sign in").click()
        sign_in(tab, ADMIN)
        expect(tab.get_by_role("link", name="New job")).to_be_visible()
        expect(tab.get_by_text("requires the submit role")).to_have_count(0)


def test_the_map_loads_after_the_sign_in_and_gdal_can_follow_its_help(lab, new_context, tmp_path):
    node, tokens, job = lab
    tab = new_context(has_basemap=True).new_page()
    refused = set()
    tab.on("response", lambda response: response.status == 401 and refused.add(response.url))
    tab.goto(f"{node}/#/map/{job}")
    sign_in(tab, tokens["screen"])
    expect(tab.locator(".leaflet-control-attribution")).to_contain_text("Coast: GSHHG")
    assert refused == {f"{node}/session"}

    manual = (
        (Path(__file__).parents[2] / "docs/how-to/Access.md").read_text().replace("https://vm1:8480", node)
    )
    url = f"/vsicurl/{node}/artifacts/{job}/ndvi.tif"

    def opens(command, configuration=""):
        (tmp_path / ".gdal").mkdir(exist_ok=True)
        (tmp_path / ".gdal/gdalrc").write_text(configuration.replace("TOKEN", tokens["screen"]) + "\n")
        command = command.replace("TOKEN", tokens["screen"])
        done = subprocess.run(
            ["sh", "-c", command], env=os.environ | {"HOME": str(tmp_path)}, capture_output=True
        )
        return done.returncode == 0 and b"32633" in done.stdout

    assert not opens(f"gdalinfo {url}")
    assert opens(tab.locator(".token-help pre").text_content() + f" gdalinfo {url}")
    # The wheel of rasterio has a newer GDAL than Debian 12.
    assert opens(
        f"{sys.executable} -c 'import rasterio, sys; print(rasterio.open(sys.argv[1]).crs)' {url}",
        re.search(r"(?s)\[credentials\].*?TOKEN", manual)[0].replace("    ", ""),
    )
    assert opens(re.search(r".* gdalinfo .*", manual)[0].replace("/ID/", f"/{job}/"))
