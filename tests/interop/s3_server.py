"""A small S3 server for tests: one bucket in memory. It checks each signature and each payload's
sum, and can be told to be busy for some requests."""
import collections
import hashlib
import hmac
import threading
import urllib.parse
import xml.etree.ElementTree
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import free_ports

REGION = "eu-test-1"
BUCKET = "backups"
ACCESS = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "the+secret/of=tests",
          "AWS_REGION": REGION}


def signature(request, secret):
    """By the definition of AWS Signature Version 4, of the headers that the request names."""
    fields = dict(part.strip().split("=", 1)
                  for part in request.headers["Authorization"].split(" ", 1)[1].split(","))
    path, _, query = request.path.partition("?")
    names = fields["SignedHeaders"].split(";")
    canonical = "\n".join([
        request.command, path, "&".join(sorted(query.split("&"))),
        "".join(f"{name}:{' '.join(request.headers[name].split())}\n" for name in names),
        fields["SignedHeaders"], request.headers["x-amz-content-sha256"]])
    scope = fields["Credential"].split("/", 1)[1]
    text = "\n".join(["AWS4-HMAC-SHA256", request.headers["x-amz-date"], scope,
                      hashlib.sha256(canonical.encode()).hexdigest()])
    key = b"AWS4" + secret.encode()
    for part in scope.split("/"):
        key = hmac.new(key, part.encode(), hashlib.sha256).digest()
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest(), fields["Signature"]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", length=None, **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body) if length is None else length))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code><Message>It is so.</Message></Error>"
                    .encode())

    def handle_request(self):
        store = self.server.store
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        wanted, given = signature(self, ACCESS["AWS_SECRET_ACCESS_KEY"])
        if wanted != given:
            return self.refuse(403, "SignatureDoesNotMatch")
        if hashlib.sha256(body).hexdigest() != self.headers["x-amz-content-sha256"]:
            return self.refuse(400, "XAmzContentSHA256Mismatch")
        store.requests[self.command] += 1
        if store.busy > 0:
            store.busy -= 1
            return self.refuse(503, "SlowDown")
        url = urllib.parse.urlsplit(self.path)
        bucket, _, key = urllib.parse.unquote(url.path)[1:].partition("/")
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if bucket != BUCKET:
            return self.refuse(404, "NoSuchBucket")
        if "list-type" in query:
            return self.list_objects(store, query)
        if "uploads" in query or "uploadId" in query:
            return self.upload(store, key, query, body)
        if self.command == "DELETE":
            store.objects.pop(key, None)
            return self.answer(204)
        if key not in store.objects:
            return self.refuse(404, "NoSuchKey")
        return self.read(store.objects[key])

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = handle_request

    def list_objects(self, store, query):
        names = sorted(name for name in store.objects if name.startswith(query["prefix"]))
        begin = int(query.get("continuation-token", 0))
        page = names[begin:begin + 2]
        answer = xml.etree.ElementTree.Element("ListBucketResult")
        more = begin + len(page) < len(names)
        xml.etree.ElementTree.SubElement(answer, "IsTruncated").text = str(more).lower()
        if more:
            token = xml.etree.ElementTree.SubElement(answer, "NextContinuationToken")
            token.text = str(begin + len(page)) if store.token is None else store.token
        for name in page:
            entry = xml.etree.ElementTree.SubElement(answer, "Contents")
            xml.etree.ElementTree.SubElement(entry, "Key").text = name
            xml.etree.ElementTree.SubElement(entry, "Size").text = str(len(store.objects[name]))
        self.answer(200, xml.etree.ElementTree.tostring(answer))

    def upload(self, store, key, query, body):
        if "uploads" in query:
            name = f"upload/{len(store.uploads)}="
            store.uploads[name] = {}
            return self.answer(200, "<InitiateMultipartUploadResult><UploadId>"
                               f"{name}</UploadId></InitiateMultipartUploadResult>".encode())
        parts = store.uploads.get(query["uploadId"])
        if parts is None:
            return self.refuse(404, "NoSuchUpload")
        if self.command == "PUT":
            parts[int(query["partNumber"])] = body
            return self.answer(200, ETag=f'"{hashlib.md5(body).hexdigest()}"')
        if self.command == "POST":
            listed = [(int(part.findtext("PartNumber")), part.findtext("ETag"))
                      for part in xml.etree.ElementTree.fromstring(body)]
            held = [(number, f'"{hashlib.md5(part).hexdigest()}"')
                    for number, part in sorted(parts.items())]
            if listed != held:
                return self.refuse(400, "InvalidPart")
            store.objects[key] = b"".join(part for _, part in sorted(parts.items()))
        del store.uploads[query["uploadId"]]
        return self.answer(200, b"<CompleteMultipartUploadResult/>")

    def read(self, content):
        if self.command == "HEAD":
            return self.answer(200, length=len(content))
        first, last = (int(end) for end in self.headers["Range"].split("=")[1].split("-"))
        return self.answer(206, content[first:last + 1])


class S3Server:
    """`objects` by key; `uploads` that are neither complete nor abandoned."""

    def __init__(self):
        self.objects = {}
        self.uploads = {}
        self.requests = collections.Counter()
        self.busy = 0  # so many requests are refused for now
        self.token = None  # what it names as the next page of every list; None: the right one
        self.server = ThreadingHTTPServer(("127.0.0.1", free_ports(1)[0]), Handler)
        self.server.store = self
        self.thread = threading.Thread(target=self.server.serve_forever)

    def environment(self):
        return {**ACCESS, "AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.server.server_port}"}

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.thread.join()
        self.server.server_close()
