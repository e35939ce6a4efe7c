"""Many tabs of one browser, and a node that stops answering behind them, against two real nodes on loopback.

Browsers open six connections to a host: eight tabs with the page of a job have to load all the same, while it runs and
after its end. Then the node is frozen: each page says so and leads to the same page of the other node, until
the node answers again. The same holds in a browser whose tabs cannot share a stream. A job's page tells what is
repeated once.
"""
import json
import signal
import urllib.parse
import urllib.request

from playwright.sync_api import expect

from cluster import until
from nodes import granules, shoot


def submit(node, scenes):
    body = json.dumps({"inputs": {"scenes": scenes, "title": "Many tabs"}}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{node.web}/processes/mosaic/execution", body,
                                     {"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as answer:
        return json.load(answer)["jobID"]


def open_tabs(context, address, count):
    """So many tabs with a job's page; each has its history and hears of the members by the stream."""
    tabs = []
    for _ in range(count):
        page = context.new_page()
        page.goto(address, wait_until="commit")
        tabs.append(page)
    for page in tabs:
        expect(page.locator(".job .log li").first).to_be_visible()
        expect(page.locator("#here")).to_contain_text("2 of 2 nodes alive")
    return tabs


def tell_once(page):
    """A job that waits for scenes repeats itself; its page does not. A node that was shut down is not called dead."""
    lines = page.evaluate("""async () => {
      const { JobLog } = await import('/job-log.js');
      const { cluster } = await import('/api.js');
      const log = new JobLog();
      for (let time = 0; time < 30; time += 1) {
        log.state({ time, state: 'running', phase: time % 2 ? 'waitingForInput' : 'running' });
        log.task({ time, state: 'waiting', task: time % 3, reason: 'no such file' });
      }
      const [{ node, epoch }] = cluster.members;
      log.member({ time: 30, node, epoch, state: 'dead' });
      const before = log.element.firstChild.className;
      cluster.members = [{ node, epoch, state: 'dead', hasShutDown: true }];
      log.member({ time: 31, node, epoch: epoch + 1, state: 'alive' });
      log.tell([{ time: 29.5, text: 'Node n2 took over as coordinator' }]);
      log.close();
      return [before, ...[...log.element.children].map((line) => `${line.className}|${line.lastChild.textContent}`)];
    }""")
    assert lines[0] == "bad" and lines[2].startswith("|") and lines[2].endswith("is shut down"), lines
    assert lines[3:] == ["bad|Node n2 took over as coordinator",
                         "|Task 0 and 2 more: waiting for scenes. No such file.",
                         "|Waiting for a scene that cannot be read (15 times)",
                         "|Rendering the mosaic (15 times)"], lines


def sum_phases(page, address):
    """The legend of the time has each phase once."""
    phases = [{"name": name, "text": name, "begin": time, "end": time + 1}
              for time, name in enumerate(["running", "waitingForInput"] * 9)]
    row = {"node": "0" * 16, "name": "n", "slots": 1, "busy": 0, "bars": []}
    story = {"state": "running", "events": [], "timeline": {"begin": 0, "seconds": 18, "phases": phases, "rows": [row]}}
    page.route("**/history", lambda route: route.fulfill(json=story))
    page.goto(address)
    page.reload()
    expect(page.locator(".jobtime .key").first).to_have_text("running 9.0 swaitingForInput 9.0 s")
    page.unroute("**/history")


def lag(page, address):
    """A node may hear of a job's end later than the page: the page keeps it, and learns the rest when the node knows."""
    late = [True] * 3

    def answer(route):
        response = route.fetch()
        job = response.json()
        if late:
            late.pop()
            job = {name: value for name, value in job.items() if name != "finished"} | {"state": "running"}
        route.fulfill(response=response, json=job)

    page.route(f"**/jobs/{address.split('/')[-1]}", answer)
    page.goto(address)
    page.reload()
    expect(page.locator(".head")).to_contain_text("Ended")
    expect(page.locator(".chip").first).to_have_text("Complete")
    assert not late, "the page did not ask again"
    page.unroute("**/jobs/*")


def freeze(node, other, tabs, shots=None):
    """All tabs say that the node does not answer, and stop to say so when it does."""
    address = tabs[0].url
    node.process.send_signal(signal.SIGSTOP)
    try:
        for page in tabs:
            expect(page.locator("#banner")).to_be_visible()
        for page in tabs:
            expect(page.locator("#banner")).to_contain_text("n1 does not answer")
            link = page.locator("#banner a")
            expect(link).to_have_text("n2")
            there = address.replace(str(node.web), str(other.web))
            assert link.get_attribute("href") == there, f"{link.get_attribute('href')} is not {there}"
        if shots:
            shoot(tabs[0], shots, "node-frozen")
        page = tabs[0]
        page.evaluate("location.hash = '#/cluster'")
        expect(page.locator("#banner a")).to_have_attribute("href", f"http://127.0.0.1:{other.web}/#/cluster")
    finally:
        node.process.send_signal(signal.SIGCONT)
    for page in tabs:
        expect(page.locator("#banner")).to_be_hidden()


def doubt_members(node, page):
    """The page of a frozen node no longer claims to know how the members are."""
    page.goto(f"http://127.0.0.1:{node.web}/#/cluster")
    expect(page.locator('tr[data-state="alive"]')).to_have_count(2)
    node.process.send_signal(signal.SIGSTOP)
    try:
        expect(page.locator('tr[data-state="unknown"]')).to_have_count(2)
        expect(page.locator('tr[data-state="alive"]')).to_have_count(0)
        expect(page.locator(".resilience")).to_contain_text("Unknown, because n1 does not answer")
        page.close()
    finally:
        node.process.send_signal(signal.SIGCONT)


def hide(page):
    """A hidden tab with a stream of its own ends that, and has one again when it is shown."""
    turn = """isHidden => {
        Object.defineProperty(document, 'hidden', { value: isHidden, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'));
    }"""
    def is_stream(request):
        return urllib.parse.urlsplit(request.url).path == "/events"

    with page.expect_event("requestfailed", is_stream):
        page.evaluate(turn, True)
    with page.expect_request(is_stream):
        page.evaluate(turn, False)


def test_many_tabs_share_a_stream_and_say_that_their_node_is_frozen(new_context, start_nodes, sample, shots):
    home, other = start_nodes(2)
    until("two nodes know each other's pages", lambda: all(
        sum("pages" in member.get("facts", {}) for member in node.get("/members")["members"]) == 2
        for node in (home, other)))
    job = submit(home, granules(sample(256)))
    address = f"http://127.0.0.1:{home.web}/#/job/{job}"
    context = new_context()
    tabs = open_tabs(context, address, 4)
    for page in tabs:
        expect(page.locator(".chip").first).to_have_text("Complete")
    [page] = open_tabs(context, address, 1)
    tell_once(page)
    sum_phases(page, address)
    lag(page, address)
    page.close()
    tabs += open_tabs(context, address, 4)
    freeze(home, other, tabs, shots)
    context.close()
    alone = new_context()
    alone.add_init_script("delete window.SharedWorker")
    tabs = open_tabs(alone, address, 2)
    freeze(home, other, tabs)
    hide(tabs[1])
    doubt_members(home, new_context().new_page())


def test_a_page_appears_when_its_node_answers_again(new_context, start_nodes):
    [node] = start_nodes(1)
    page = new_context().new_page()
    page.goto(f"http://127.0.0.1:{node.web}/#/cluster")
    expect(page.locator("main h1")).to_have_text("Cluster")
    node.kill()
    page.evaluate("location.hash = '#/map'")
    expect(page.locator("main")).to_contain_text("This page will load as soon as the node responds")
    node.start()
    expect(page.locator("main .aside")).to_be_visible()
