"""Buckets are read by our HTTP client. botocore verifies the signatures."""

import re
from urllib.parse import parse_qsl, urlsplit
from xml.sax.saxutils import escape

import geopandas
import pandas
import pytest
import shapely
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from server_case import KEYS, Case, Server

pytestmark = pytest.mark.short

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

    def test_azure(self):
        server = Server(self.home, lambda ask: ask.file() if "sig=" in ask.path else ask.say(403))
        login = f"DefaultEndpointsProtocol=http;AccountName=a;AccountKey=YQ==;BlobEndpoint={server.url}"
        self.right(*self.at("/vsiaz"), AZURE_STORAGE_CONNECTION_STRING=login)
        assert server.seen("User-Agent") == {"arbutus"}

    def test_signed_fields(self):
        server = Server(self.home, lambda ask: ask.file() if ask.path.endswith("?sig=a.b") else ask.say(403))
        plots = geopandas.GeoDataFrame({"name": ["a"]}, geometry=[shapely.Point(500005, 5199995)], crs=32633)
        for name in "plots.gpkg", "plots.shp", "plots.fgb":
            plots.to_file(self.home / name)
            done = self.attempt(*self.at(self.home), "--fields", f"{server.url}/{name}?sig=a.b")
            assert done.returncode == 0, done.stderr
            row = pandas.read_csv(self.out / "m.csv").iloc[0]
            assert (row["field"], row["mean"]) == ("a", self.values[:, 0, 0].mean() + self.term)
