"""Files at servers on loopback: logins, certificates, odd answers, and what is kept of them."""

import gzip
import json
import shutil
import sys

import arbutus_eo as ab
from cluster import Cluster
from harness import PROGRAM, ROOT
from server_case import BASIC, KEYS, NUMBERS, Ask, Case, Server, certificate, fresh


class Kept(Case):
    def test_the_next_question_fetches_little(self):
        server = Server(self.home)
        self.right(*self.at(server.url, "?sig=1"))
        first = server.bytes()
        self.assertEqual(first, sum((self.home / name).stat().st_size for name in self.names))
        self.right(*self.at(server.url, "?sig=2"))
        self.assertLess(server.bytes(), first / 100)
        self.assertEqual({method for method, _ in server.asked}, {"GET"})
        for piece in self.pieces():
            self.assertEqual((piece.stat().st_mode | piece.parent.stat().st_mode) & 0o077, 0)
        server.answer = lambda ask: ask.say(403)
        self.refused("403", *self.at(server.url, "?sig=3"))
        self.assertGreater(json.loads(self.call("store", "gc", "--all", "--json").stdout)["freed"], first)
        self.assertEqual(self.pieces(), [])

    def test_damage_is_fetched_again(self):
        server = Server(self.home, lambda ask: ask.file(change=lambda part: part[::-1]))
        self.refused("cannot be read", *self.at(server.url))
        server.answer = Ask.file
        self.right(*self.at(server.url))
        self.draw(2, compress=None)
        self.right(*self.at(server.url))
        for number, piece in enumerate(self.pieces()):
            data = piece.read_bytes()
            piece.write_bytes(
                [data[:9000] + b"ruin" + data[9004:], data[:5000], bytes(len(data))][number % 3]
            )
        self.right(*self.at(server.url))

    def test_a_changed_file_is_noticed(self):
        for fields in lambda: {"Last_Modified": None}, lambda: {"ETag": f'"{self.values.sum()}"'}:
            server = Server(self.home, lambda ask, fields=fields: ask.file(**fields()))
            for _ in range(2):
                self.draw(1, compress=None)
                self.right(*self.at(server.url))

    def test_buckets(self):
        server = Server(self.home)
        keys = {"AWS_ENDPOINT_URL": server.url, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
        self.draw(1, 512)
        self.right(*self.at("s3:/"), **keys)
        first = server.bytes()
        self.right(*self.at("s3:/"), **keys)
        self.assertLess(server.bytes(), first / 20)
        self.refused("/vsis3/files/none.tif", "s3://files/none.tif", **keys)


class Logins(Case):
    def test_earthdata(self):
        def at_gate(ask):
            if ask.path.startswith("/back"):
                ask.say(302, Location=ask.path[5:], Set_Cookie="known=1; Path=/")
            elif ask.headers["Authorization"] == "Bearer word" or ask.headers["Cookie"] == "known=1":
                ask.say(303, Location=f"{store.url}{ask.path}?Signature={next(NUMBERS)}")
            else:
                ask.say(302, Location=login.url + ask.path)

        def at_login(ask):
            ask.say(
                302 if ask.headers["Authorization"] == BASIC else 401, Location=f"{gate.url}/back{ask.path}"
            )

        def at_store(ask):
            """A signature ends after its first use."""
            used.append(ask.path)
            ask.say(403) if used.count(ask.path) > 1 else ask.file()

        self.draw(12)
        gate, store, used = Server(self.home, at_gate), Server(self.home, at_store), []
        login = Server(self.home, at_login, host="localhost")
        self.refused("localhost.* requires a login .*netrc", *self.at(gate.url))
        self.assertLess(len(login.asked), 12)
        (self.home / "token").write_text("word")
        self.right(*self.catalogue(gate.url, token_file=f"{self.home}/token", token_hosts=[gate.name]))
        self.assertEqual(login.seen("Authorization"), set())
        (self.home / ".netrc").write_text("machine localhost login me password word\n")
        self.right(*self.at(gate.url))
        self.assertEqual(store.seen("Authorization"), set())

    def test_a_token_stays_with_its_host(self):
        other = Server(self.home)
        own = Server(self.home, lambda ask: ask.say(307, Location=other.url + ask.path))
        (self.home / "token").write_text("word")
        words = self.catalogue(
            own.url, token_file=f"{self.home}/token", token_hosts=[own.name], token_as="X-Key"
        )
        self.right(*words)
        self.assertEqual((own.seen("X-Key"), other.seen("X-Key")), ({"word"}, set()))

    def test_certificates_and_proxies(self):
        self.draw(12, 128)
        own, other = certificate(), certificate()
        server = Server(self.home, certificate=own)
        self.refused("certificate.*CURL_CA_BUNDLE", *self.at(server.url))
        self.assertLess(server.connections, 12)
        self.right(*self.at(server.url), CURL_CA_BUNDLE=other, SSL_CERT_FILE=own)
        proxy = Server(self.home, lambda ask: ask.say(407))
        self.refused("proxy requires a login", *self.at(server.url), https_proxy=proxy.url)
        self.assertLess(proxy.connections, 12)


class Elsewhere(Case):
    def test_the_variables_of_gdal(self):
        (self.home / "fields").write_text("X-Key: word\n")
        (self.home / "jar").write_text("127.0.0.1\tFALSE\t/\tFALSE\t0\tc\td\n")
        inline = [
            ("USERPWD", "me:word", "Authorization", BASIC),
            ("HEADERS", 'A: b,"X-Key: c,d"', "X-Key", "c,d"),
            ("COOKIE", "a=b", "Cookie", "a=b"),
            ("USERAGENT", "lab", "User-Agent", "lab"),
        ]
        in_files = [
            ("HEADER_FILE", f"{self.home}/fields", "X-Key", "word"),
            ("COOKIEFILE", f"{self.home}/jar", "Cookie", "c=d"),
        ]
        for variables in inline, in_files:
            server = Server(self.home)
            self.right(
                *self.at(server.url), **{f"GDAL_HTTP_{name}": value for name, value, _, _ in variables}
            )
            for name, _, field, sent in variables:
                self.assertEqual(server.seen(field), {sent}, name)
        proxy = Server(self.home)
        self.right(*self.at(server.url), GDAL_HTTP_PROXY=proxy.name, GDAL_HTTP_PROXYUSERPWD="me:word")
        self.assertEqual(proxy.seen("Proxy-Authorization"), {BASIC})
        secure = Server(self.home, certificate=(own := certificate()))
        self.right(*self.at(secure.url), GDAL_HTTP_UNSAFESSL="YES")
        self.right(*self.at(secure.url), GDAL_CURL_CA_BUNDLE=own)

    def test_addresses(self):
        self.draw(3)
        server = Server(self.home)
        shutil.make_archive(self.home / "all", "zip", self.home, "files")
        shutil.copytree(self.home / "files", self.home / "a ü+/files")
        bases = "/vsicurl?max_retry=1&url={}", "/vsizip//vsicurl/{}/all.zip", "{}/a%20%C3%BC+"
        self.right(*(f"{base.format(server.url)}/{name}" for base, name in zip(bases, self.names)))
        self.right(*self.at(f"http://me:word@{server.name}"))
        self.assertEqual(server.seen("Authorization"), {BASIC})

    def test_odd_answers(self):
        def whole(ask):
            del ask.headers["Range"]
            ask.file()

        def packing(ask):
            ask.file(change=gzip.compress, Content_Encoding="gzip") if ask.headers[
                "Accept-Encoding"
            ] else ask.file()

        odd = [{"most": 10_000}, {"total": "*"}, {"Content_Range": None}, {"Connection": "close"}]
        answers = [whole, packing, *[lambda ask, own=own: ask.file(**own) for own in odd]]
        # Each server has two dates, so it is also asked after its first odd answer.
        self.draw(2 * len(answers))
        urls = [Server(self.home, answer).url for answer in answers] * 2
        self.right(*(f"{url}/{name}" for url, name in zip(urls, self.names)))
        self.draw(1, 512)
        for reason, answer in [
            ("partial downloads", whole),
            ("different byte range", lambda ask: ask.file(shift=7)),
            ("redirects", lambda ask: ask.say(302, Location=ask.path)),
            ("redirects", lambda ask: ask.say(302, Location=f"file://{self.home}{ask.path}")),
            ("login", lambda ask: ask.say(200, b"<html>Sign in</html>")),
            ("cannot read", lambda ask: ask.say(416)),
        ]:
            self.refused(reason, *self.at(Server(self.home, answer).url))

    def test_one_node_has_the_keys(self):
        # The node that plans also samples pixels, which the node of the task then downloads again. Overviews
        # and a given colour range keep that sample small, so that the bound below measures the tasks.
        self.draw(17, 2048, overviews=[16], blockxsize=1024, blockysize=1024, zlevel=1)
        store = Server(
            self.home,
            lambda ask: ask.file() if "=key/" in (ask.headers["Authorization"] or "") else ask.say(403),
        )
        words = [*self.catalogue("s3:/", storage=store.url), "--range", "0,9000"]
        self.right(*words, **KEYS)
        alone = store.bytes()
        settings = ["--config", self.home / ".config/arbutus/config.yaml"]
        with Cluster(fresh(), 3, self.home, {0: KEYS}, settings) as cluster:
            node = ["--node", cluster.address(1)]
            done = self.call(
                "submit",
                *words,
                "--expression",
                f"m = mean(rain) + {self.term}",
                "--no-png",
                "--watch",
                *node,
            )
            self.assertEqual(done.returncode, 0, done.stderr)
            job = done.stdout.split()[0]
            self.call("fetch", job, "--out", out := fresh(), *node)
            tasks = len(ab.Client(cluster.address(1)).ask(f"/jobs/{job}/tasks")["tasks"])
            copies = cluster.metric("arbutus_tasks_started_total") - tasks
        self.assertEqual((out / "m.tif").read_bytes(), (self.out / "m.tif").read_bytes())
        # The tasks are equally large, and each speculative copy may download its task's part once more.
        self.assertTrue(tasks >= 4 and copies >= 0, f"{copies} copies of {tasks} tasks")
        self.assertLess(
            store.bytes() - copies * alone / tasks, 1.1 * alone, f"{copies} copies of {tasks} tasks"
        )

    def test_the_rows_of_a_search_keep_their_login(self):
        server = Server(self.home, lambda ask: ask.file() if ask.headers["Authorization"] else ask.say(403))
        self.catalogue("s3:/", storage=server.url)
        script = f"""import arbutus_eo as ab
found = ab.search(stac="lab", bbox=(14.9, 46.7, 15.4, 47), datetime=2024, index="rain")
made = ab.run(found[found.date < "2024-07-02"], index="rain", select="max", out="{fresh()}", progress=False)
print(int(made.to_xarray().rain.astype(float).sum()))"""
        done = self.call("-c", script, program=sys.executable, **KEYS)
        self.assertEqual(done.stdout.strip(), str(self.values[0].sum()), done.stderr)

    def test_the_check_of_catalogues(self):
        server = Server(self.home)
        self.catalogue(server.url)
        script = ROOT / "scripts/check-catalogues"
        words = ["--arbutus", PROGRAM, "--index", "rain", "lab"]
        done = self.call(*words, program=script)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        server.answer = lambda ask: ask.say(401)
        done = self.call(*words, program=script)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, "lab: FAILED to open.*\n.*login")
