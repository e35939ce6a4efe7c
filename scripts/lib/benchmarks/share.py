"""The data share: nodes of this machine and a PostgreSQL server of the benchmark's own."""
import datetime
import json
import os
import pathlib
import pwd
import re
import statistics
import subprocess
import sys
import tempfile
import time

from catalogue import Catalogue
from measuring import Verdicts, run
from nodes import Cluster, free_ports

CLIENTS = 50
OVERLAYS = """CREATE TABLE overlays (created timestamp, creator varchar(25) NOT NULL, data_description varchar(100),
    data_name varchar(25), file_path varchar(255), lr_lat numeric, lr_lng numeric, overlay_id int PRIMARY KEY,
    resolution int, ul_lat numeric, ul_lng numeric, is_earth_daily bool NOT NULL, vector bool DEFAULT false,
    is_point_entry bool DEFAULT false)"""


class Database:
    """A server that is nobody else's. It refuses to run as root, and runs as postgres then."""

    def __init__(self, folder):
        versions = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        if not versions:
            sys.exit("bench: PostgreSQL's server is not installed; run scripts/setup --test")
        self.programs, self.folder, self.port = versions[-1], folder, free_ports(1)[0]
        folder.mkdir()
        if os.geteuid() == 0:
            user = pwd.getpwnam("postgres")
            os.chown(folder, user.pw_uid, user.pw_gid)
        self.run("initdb", "-D", folder / "data", "-A", "trust", "-U", "postgres", "--no-sync")
        self.start()

    def run(self, program, *words):
        user = {"user": "postgres", "group": "postgres", "extra_groups": []} if os.geteuid() == 0 else {}
        subprocess.run([self.programs / program, *map(str, words)], check=True, cwd=self.folder,
                       stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL, **user)

    def start(self):
        options = f"-p {self.port} -k {self.folder} -c listen_addresses=127.0.0.1"
        self.run("pg_ctl", "-D", self.folder / "data", "-l", self.folder / "log", "-o", options, "-w", "start")

    def stop(self):
        self.run("pg_ctl", "-D", self.folder / "data", "-m", "immediate", "-w", "stop")

    @property
    def address(self):
        return f"postgresql://postgres@127.0.0.1:{self.port}/postgres"

    def ask(self, statement):
        """Rows as lists of texts."""
        told = subprocess.run([self.programs / "psql", "-qtAX", "-F", "|", "-v", "ON_ERROR_STOP=1", "-c", statement,
                               self.address], check=True, capture_output=True, text=True, stdin=subprocess.DEVNULL)
        return [line.split("|") for line in told.stdout.splitlines()]

    def insert(self, clients, statement):
        """The statement from so many clients at once."""
        script = self.folder.parent / "insert.sql"
        script.write_text(statement + ";\n")
        subprocess.run([self.programs / "pgbench", "-n", "-c", str(clients), "-j", "2", "-t", "1", "-f", script,
                        self.address], check=True, capture_output=True, stdin=subprocess.DEVNULL)


class ShareBench:
    def __init__(self, options):
        self.options = options
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="arbutus-bench-share-", dir=options.scratch))
        self.scratch.chmod(0o755)
        self.verdicts = Verdicts()
        scenes = self.scratch / "scenes"
        run([options.arbutus, "sample", "--out", scenes, "--size", "512"], self.scratch / "log")
        self.scenes = sorted(path for path in scenes.iterdir() if path.is_dir())
        self.database = Database(self.scratch / "postgres")
        self.database.ask(OVERLAYS)
        self.catalogue = Catalogue(self.scenes)
        os.environ["ARBUTUS_SHARE_POSTGRES"] = self.database.address
        os.environ["ARBUTUS_SHARE_OVERLAY_CATALOGUE"] = "earth-search"
        os.environ["ARBUTUS_SOURCES_EARTH_SEARCH_URL"] = self.catalogue.address
        self.cluster = Cluster(options.arbutus, self.scratch / "cluster", 3, "--scene-root", scenes)
        self.until("SELECT count(*) FROM share_node", lambda rows: rows[0][0] == "2")

    def until(self, statement, condition, seconds=600):
        """Seconds until it was so."""
        begin = time.monotonic()
        while time.monotonic() < begin + seconds:
            try:
                if condition(self.database.ask(statement)):
                    return time.monotonic() - begin
            except subprocess.CalledProcessError:
                pass  # the tables are not there yet, or the server is not
            time.sleep(0.1)
        sys.exit(f"bench: this did not come: {statement}; the nodes' logs are in {self.cluster.folder}")

    @property
    def request(self):
        """A row whose job has one task."""
        return ("INSERT INTO mosaic_request (request) VALUES (jsonb_build_object('indices', '[\"ndvi\"]'::jsonb, "
                f"'scenes', '[\"{self.scenes[0]}\"]'::jsonb))")

    def all_done(self, seconds=900):
        return self.until("SELECT count(*) FROM mosaic_request WHERE state IN ('waiting', 'running')",
                          lambda rows: rows[0][0] == "0", seconds)

    def begun(self):
        """When the nodes first knew each job, by its request, from their logs."""
        times = {}
        for node in self.cluster.nodes:
            for line in node.logfile.read_text(errors="replace").splitlines():
                found = re.match(r'(\S+)Z info .* msg="(?:new job|a job is known)" .*\bjob=(\w{32})', line)
                if found:
                    moment = datetime.datetime.fromisoformat(found[1]).replace(tzinfo=datetime.timezone.utc)
                    times[found[2]] = min(times.get(found[2], 1e18), moment.timestamp())
        return times

    def delays(self, condition="true"):
        """Seconds from each row to its job."""
        times = self.begun()
        rows = self.database.ask("SELECT replace(job::text, '-', ''), extract(epoch FROM created) FROM mosaic_request "
                                 f"WHERE job IS NOT NULL AND {condition}")
        return sorted(times[job] - float(created) for job, created in rows)

    @staticmethod
    def p99(values):
        return values[min(len(values) - 1, int(len(values) * 0.99))]

    # --- the parts ---

    def beginning(self):
        rounds = self.options.runs
        print(f"\nFrom a row in mosaic_request to its job: {CLIENTS} clients at once, {rounds} times", flush=True)
        for _ in range(rounds):
            self.database.insert(CLIENTS, self.request)
            self.all_done()
        delays = self.delays()
        print(f"  median {1000 * statistics.median(delays):.0f} ms of {len(delays)}")
        self.verdicts.most("p99", 1000 * self.p99(delays), 250, " ms")

    def polling(self):
        print("\nThe same where nobody is told of rows, as behind PgBouncer; and rows of overlays", flush=True)
        begin = self.database.ask("SELECT now()")[0][0]
        self.database.ask("ALTER TABLE mosaic_request DISABLE TRIGGER mosaic_request_asked")
        for _ in range(self.options.runs):
            self.database.ask(self.request)
            self.all_done()
        self.verdicts.most("mosaic_request, slowest", self.delays(f"created > '{begin}'")[-1], 20, " s")
        self.database.ask("ALTER TABLE mosaic_request ENABLE TRIGGER mosaic_request_asked")
        west, south, east, north = self.box()
        slowest = 0
        for number in range(self.options.runs):
            asked = time.time()
            self.database.ask("INSERT INTO overlays (created, creator, overlay_id, resolution, is_earth_daily, ul_lat, "
                              f"ul_lng, lr_lat, lr_lng) VALUES (now(), 'ann', {number}, 10, true, {south}, {east}, "
                              f"{north}, {west})")
            self.until(f"SELECT file_path IS NOT NULL FROM overlays WHERE overlay_id = {number}",
                       lambda rows: rows[0][0] == "t")
            job = self.database.ask("SELECT replace(job::text, '-', '') FROM mosaic_request "
                                    f"WHERE overlay = {number}")[0][0]
            slowest = max(slowest, self.begun()[job] - asked)
        self.verdicts.most("overlays, slowest", slowest, 20, " s")
        print(f"  an answer: {self.database.ask('SELECT file_path FROM overlays LIMIT 1')[0][0]}")

    def box(self):
        """A part of the first scene, in degrees."""
        item = self.scenes[0] / f"{self.scenes[0].name}.json"
        west, south, east, north = json.loads(item.read_text())["bbox"]
        width, height = east - west, north - south
        return west + width / 4, south + height / 4, east - width / 4, north - height / 4

    def outage(self):
        print(f"\n{CLIENTS} jobs end while the database is away for {self.options.away} s", flush=True)
        self.database.insert(CLIENTS, self.request)
        self.until("SELECT count(*) FROM mosaic_request WHERE state = 'waiting'", lambda rows: rows[0][0] == "0")
        self.database.stop()
        time.sleep(self.options.away)
        node = self.cluster.nodes[0]
        node.wait("/jobs", lambda found: all(job["state"] != "running" for job in found["jobs"]), 900)
        self.database.start()
        self.verdicts.most("all answers after its return", self.all_done(), 30, " s")

    def kill(self):
        print(f"\nkill -9 of the node that holds a request, {self.options.runs} times", flush=True)
        self.database.ask(self.request)
        usual, worst = self.all_done(), 0
        for _ in range(self.options.runs):
            self.until("SELECT count(*) FROM share_node WHERE until > now()", lambda rows: rows[0][0] == "2")
            request = self.database.ask(self.request + " RETURNING id")[0][0]
            name = None
            while not name:
                name = self.database.ask("SELECT name FROM share_node JOIN mosaic_request USING (node) "
                                         f"WHERE id = '{request}'")
            number = next(n for n, node in enumerate(self.cluster.nodes) if node.name == name[0][0])
            self.cluster.nodes[number].kill()
            worst = max(worst, self.all_done())
            self.cluster.nodes[number].start()
        answers = self.database.ask("SELECT count(*) FROM mosaic GROUP BY request HAVING count(*) <> 1")
        self.verdicts.most("an answer later than without", worst - usual, 30, " s")
        self.verdicts.most("requests with more than one answer", len(answers), 0)

    def end(self):
        self.cluster.end()
        self.catalogue.end()
        self.database.stop()


def share(options):
    bench = ShareBench(options)
    try:
        for part in options.only or ["beginning", "polling", "outage", "kill"]:
            getattr(bench, part)()
    finally:
        bench.end()
    return bench.verdicts.end()
