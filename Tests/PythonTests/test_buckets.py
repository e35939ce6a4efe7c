"""Buckets are read by our HTTP client. botocore verifies the signatures."""

import json
import re
import time
from urllib.parse import parse_qsl, urlsplit
from xml.sax.saxutils import escape

import geopandas
import pandas
import shapely
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness import IS_WHEEL
from server_case import KEYS, Case, Server

AWS_KEYS = {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}


def public(ask):
    """Serves files, and listings with one name on each page."""
    query = dict(parse_qsl(urlsplit(ask.path).query))
    if "delimiter" not in query:
        return ask.file()
    root = ask.server.folder / "files"
    keys = sorted(str(path.relative_to(root)) for path in root.glob(query.get("prefix", "") + "*"))
    keys = [key for key in keys if key > query.get("marker", "")]
    page = "".join(f"<Contents><Key>{escape(key)}</Key></Contents>" for key in keys[:1])
    page += f"<IsTruncated>{str(len(keys) > 1).lower()}</IsTruncated>"
    ask.say(200, f"<ListBucketResult>{page}</ListBucketResult>".encode())


def private(ask):
    found = re.search(
        r"/([\w-]+)/s3/.*SignedHeaders=(.*), ?Signature=(.*)", ask.headers["Authorization"] or ""
    )
    if not found:
        return ask.say(403)
    if found[1] != "eu-west-1":
        return ask.say(
            400, b"<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>"
        )
    request = AWSRequest(
        ask.command, ask.server.url + ask.path, {name: ask.headers[name] for name in found[2].split(";")}
    )
    request.context["timestamp"] = ask.headers["x-amz-date"]
    auth = S3SigV4Auth(Credentials("key", "secret"), "s3", found[1])
    if found[3] != auth.signature(auth.string_to_sign(request, auth.canonical_request(request)), request):
        return ask.say(403, b"<Error><Code>SignatureDoesNotMatch</Code></Error>")
    public(ask)


class Buckets(Case):
    def move_to(self, folder):
        (self.home / "files" / folder).mkdir()
        for place, name in enumerate(self.names):
            self.names[place] = name.replace("files/", f"files/{folder}/")
            (self.home / name).rename(self.home / self.names[place])

    def test_public_buckets_need_no_keys(self):
        server = Server(self.home, public)
        self.right("s3://files", AWS_ENDPOINT_URL=server.url)
        self.right(*self.at("gs:/"), CPL_GS_ENDPOINT=server.url + "/", CPL_GCE_SKIP="YES")
        assert server.seen("User-Agent") == {"arbutus"} and not server.seen("Authorization")

    def test_keys_regions_and_special_names(self):
        self.move_to("a b+c&d=é")
        server = Server(self.home, private)
        variables = AWS_KEYS | {
            "AWS_ENDPOINT_URL": server.url,
            "AWS_SESSION_TOKEN": "t",
            "AWS_REQUEST_PAYER": "requester",
        }
        self.right("s3://files/a b+c&d=é", **variables)
        assert server.seen("x-amz-security-token") == {"t"} and server.seen("x-amz-request-payer") == {
            "requester"
        }
        self.refused(
            "SignatureDoesNotMatch.*check the AWS keys",
            *self.at("s3:/"),
            **variables | {"AWS_SECRET_ACCESS_KEY": "x"},
        )
        self.right(*self.catalogue("s3:/", storage=server.url + "/"), **KEYS, LAB_REGION="eu-west-1")
        assert server.seen("User-Agent") == {"arbutus"}

    def test_a_profile_signs_urls_where_the_store_takes_them(self):
        (self.home / ".aws").mkdir()
        (self.home / ".aws/credentials").write_text(
            "[default]\naws_access_key_id=key\naws_secret_access_key=secret\n"
        )
        server = Server(self.home, lambda ask: ask.file() if "X-Amz-Signature=" in ask.path else ask.say(403))
        self.right(*self.at("s3:/"), AWS_ENDPOINT_URL=server.url)
        assert server.seen("User-Agent") == {"arbutus"}
        self.right(*self.at("s3:/"), AWS_ENDPOINT_URL=Server(self.home, private).url, AWS_REGION="eu-west-1")

    def test_a_listing_that_breaks_off_is_not_taken_for_the_folder(self):
        """With a profile, GDAL lists the folder, and does not report a page that fails."""

        def store(ask):
            query = dict(parse_qsl(urlsplit(ask.path).query))
            if "delimiter" not in query:
                return ask.file()
            if "marker" in query:
                return ask.say(500)
            keys = [name[6:] for name in self.names[:1]] + [f"z{n:04}.txt" for n in range(999)]
            keys = keys[: int(query.get("max-keys", 1000))]
            page = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in keys)
            page += f"<IsTruncated>true</IsTruncated><NextMarker>{keys[-1]}</NextMarker>"
            ask.say(200, f"<ListBucketResult><Prefix/>{page}</ListBucketResult>".encode())

        (self.home / ".aws").mkdir()
        (self.home / ".aws/credentials").write_text(
            "[default]\naws_access_key_id=a\naws_secret_access_key=b\n"
        )
        self.refused("incomplete file listing", "s3://files", AWS_ENDPOINT_URL=Server(self.home, store).url)

    def test_azure(self):
        server = Server(
            self.home,
            lambda ask: ask.file() if "sig=" in ask.path or ask.headers["Authorization"] else ask.say(403),
        )
        login = f"DefaultEndpointsProtocol=http;AccountName=a;AccountKey=YQ==;BlobEndpoint={server.url}"
        for base in "/vsiaz", "az:/":
            self.right(*self.at(base), AZURE_STORAGE_CONNECTION_STRING=login)
        assert server.seen("User-Agent") == {"arbutus"}
        self.right(*self.at("abfs:/"), AZURE_STORAGE_CONNECTION_STRING=login)
        # A connection string with a signature has the account only in its endpoint.
        login = "BlobEndpoint=http://team.blob.core.windows.net;SharedAccessSignature=sv=1&sig=a"
        proxy = Server(self.home, lambda ask: ask.file() if "sig=a" in ask.path else ask.say(403))
        urls = [f"az://files@team.blob.core.windows.net/{name[6:]}" for name in self.names]
        self.right(*urls, AZURE_STORAGE_CONNECTION_STRING=login, http_proxy=proxy.url, no_proxy="")

    def test_a_role_is_assumed_once_and_its_failures_are_named(self):
        logins, failures = [], []

        def sts(ask):
            if failures:
                return ask.say(400, f"<Error><Code>{failures.pop()}</Code></Error>".encode())
            logins.append(ask.path)
            end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
            fields = {"AccessKeyId": "a", "SecretAccessKey": "b", "SessionToken": "c", "Expiration": end}
            body = "".join(f"<{name}>{value}</{name}>" for name, value in fields.items())
            for name in "Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse":
                body = f"<{name}>{body}</{name}>"
            ask.say(200, body.encode())

        (self.home / "identity").write_text("token")
        store = Server(self.home, lambda ask: ask.file() if "Security-Token=c" in ask.path else ask.say(403))
        hosts = dict.fromkeys(["AWS_ENDPOINT_URL", "CPL_AWS_EC2_API_ROOT_URL"], store.url)
        role = hosts | {
            "CPL_AWS_STS_ROOT_URL": Server(self.home, sts).url,
            "AWS_ROLE_ARN": "arn:aws:iam::1:role/reader",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.home / "identity"),
        }
        self.right(*self.at("s3:/"), **role)
        assert len(logins) == 1
        failures += ["Throttling"] * 2
        self.right(*self.at("s3:/"), **role)
        failures += ["InvalidIdentityToken"] * 1000
        self.refused("role/reader.*InvalidIdentityToken", *self.at("s3:/"), **role)
        self.refused("profile 'lba'", *self.at("s3:/"), **hosts, AWS_PROFILE="lba")

    def test_pod_identity_logs_in_and_its_failures_are_named(self):
        def agent(ask):
            if ask.headers["Authorization"] != "identity":
                return ask.say(400)
            keys = {"AccessKeyId": "key", "SecretAccessKey": "secret", "Token": "t"}
            ask.say(200, json.dumps(keys | {"Expiration": "2100-01-01T00:00:00Z"}).encode())

        (token := self.home / "identity").write_text("identity\n")
        store, login = Server(self.home, private), Server(self.home, agent)
        pod = {
            "AWS_ENDPOINT_URL": store.url,
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": login.url,
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token),
        }
        self.right("s3://files", **pod)
        assert len(login.asked) == 1 and store.seen("x-amz-security-token") == {"t"}
        token.write_text("other")
        self.refused("Pod Identity.*HTTP 400.*service account", *self.at("s3:/"), **pod)

    def test_newer_regions_have_their_own_hosts(self):
        def proxy(ask):
            if "af-south-1" in ask.headers["Host"]:
                return ask.file()
            ask.say(400, b"<Error><Code>IllegalLocationConstraintException</Code></Error>")

        variables = AWS_KEYS | {"AWS_HTTPS": "NO", "http_proxy": Server(self.home, proxy).url, "no_proxy": ""}
        self.right(*self.at("s3://team"), **variables, AWS_REGION="af-south-1")
        self.refused("set AWS_REGION", *self.at("s3://team"), **variables)

    def test_error_codes_have_their_own_remedies(self):
        for status, code, remedy in (
            (400, "ExpiredToken", "renew"),
            (403, "InvalidObjectState", "restore-object"),
        ):
            answer = status, f"<Error><Code>{code}</Code></Error>".encode()
            server = Server(self.home, lambda ask, answer=answer: ask.say(*answer))
            self.refused(f"{code}.*{remedy}", *self.at("s3:/"), **AWS_KEYS, AWS_ENDPOINT_URL=server.url)

    def test_signed_fields(self):
        server = Server(self.home, lambda ask: ask.file() if ask.path.endswith("?sig=a.b") else ask.say(403))
        plots = geopandas.GeoDataFrame({"name": ["a"]}, geometry=[shapely.Point(500005, 5199995)], crs=32633)
        for name in "plots.gpkg", "plots.shp", "plots.fgb":
            plots.to_file(self.home / name)
            done = self.attempt(*self.at(self.home), "--fields", f"{server.url}/{name}?sig=a.b")
            if IS_WHEEL and name == "plots.fgb":
                assert done.returncode == 1 and "cannot read FlatGeobuf" in done.stderr
                continue
            assert done.returncode == 0, done.stderr
            row = pandas.read_csv(self.out / "m.csv").iloc[0]
            assert (row["field"], row["mean"]) == ("a", self.values[:, 0, 0].mean() + self.term)
        # This header passes our own check of the format, but no driver of GDAL takes it.
        (self.home / "other.db").write_bytes(b"SQLite format 3" + bytes(100))
        done = self.attempt(*self.at(self.home), "--fields", f"{server.url}/other.db?sig=a.b")
        assert done.returncode == 1 and "(unknown vector format)" in done.stderr, done.stderr
