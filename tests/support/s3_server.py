"""A small S3 server for tests: one bucket in memory. It checks each signature and each payload's
sum, and has the strictest rules of real stores: a checksum on each part (Object Lock), parts of
equal length (R2) and no unsigned Content-Type (Ceph). A test can inject faults."""
import base64
import collections
import hashlib
import hmac
import itertools
import ssl
import threading
import time
import urllib.parse
import xml.etree.ElementTree
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import free_ports

REGION = "eu-test-1"
BUCKET = "backups"
ACCESS = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "the+secret/of=tests",
          "AWS_REGION": REGION}


def timestamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(seconds))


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


def operation_of(method, query):
    if "uploadId" in query:
        return {"PUT": "UploadPart", "POST": "CompleteUpload", "DELETE": "AbortUpload"}[method]
    if "uploads" in query:
        return "CreateUpload" if method == "POST" else "ListUploads"
    if "list-type" in query:
        return "ListObjects"
    return {"PUT": "PutObject", "DELETE": "DeleteObject"}.get(method, "GetObject")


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

    def drop(self):
        """Closes the connection without a response."""
        self.close_connection = True

    def rejection(self, store, body):
        """The status and code for a request that is not properly signed, or None."""
        authorization = self.headers["Authorization"]
        key_id = authorization.split("Credential=")[1].split("/")[0]
        if key_id not in store.keys:
            return 403, "InvalidAccessKeyId"
        secret, token = store.keys[key_id]
        wanted, given = signature(self, secret)
        if wanted != given:
            return 403, "SignatureDoesNotMatch"
        if self.headers["x-amz-security-token"] != token:
            return 400, "InvalidToken"
        if key_id in store.expired:
            return 400, "ExpiredToken"
        if "Content-Type" in self.headers and "content-type" not in authorization:
            return 403, "AccessDenied"
        if hashlib.sha256(body).hexdigest() != self.headers["x-amz-content-sha256"]:
            return 400, "XAmzContentSHA256Mismatch"
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        if self.command == "PUT" and self.headers["Content-MD5"] != md5:
            return 400, "InvalidRequest"
        store.signers.append(key_id)
        return None

    def handle_request(self):
        store = self.server.store
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        rejection = self.rejection(store, body)
        if rejection:
            return self.refuse(*rejection)
        if store.busy > 0:
            store.busy -= 1
            return self.refuse(503, "SlowDown")
        url = urllib.parse.urlsplit(self.path)
        path = urllib.parse.unquote(url.path)
        if store.virtual_hosts:
            path = "/" + self.headers["Host"].split(".")[0] + path
        bucket, _, key = path[1:].partition("/")
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if bucket != BUCKET:
            return self.refuse(404, "NoSuchBucket")
        operation = operation_of(self.command, query)
        store.requests[operation] += 1
        if operation in store.denied:
            return self.refuse(403, "AccessDenied")

        def serve():
            self.serve(store, operation, (key, query, body))
        if store.faults[operation]:
            return store.faults[operation].pop(0)(self, serve)
        return serve()

    def serve(self, store, operation, request):
        key, query, body = request
        if operation == "ListObjects":
            return self.list_objects(store, query)
        if operation == "ListUploads":
            return self.list_uploads(store, query)
        if operation == "CreateUpload":
            return self.answer(200, "<InitiateMultipartUploadResult><UploadId>"
                               f"{store.begin(key)}</UploadId></InitiateMultipartUploadResult>"
                               .encode())
        if "uploadId" in query:
            return self.upload(store, key, query, body)
        if operation == "PutObject":
            store.objects[key] = body
            return self.answer(200)
        if operation == "DeleteObject":
            store.objects.pop(key, None)
            return self.answer(204)
        if key not in store.objects and "ListObjects" in store.denied:
            return self.refuse(403, "AccessDenied")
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

    def list_uploads(self, store, query):
        """One upload on each page."""
        marker = (query.get("key-marker", ""), query.get("upload-id-marker", ""))
        rest = sorted((upload.key, name, upload.began)
                      for name, upload in store.uploads.copy().items()
                      if upload.key.startswith(query.get("prefix", ""))
                      and (upload.key, name) > marker)
        page = "".join(f"<NextKeyMarker>{key}</NextKeyMarker><NextUploadIdMarker>{name}"
                       f"</NextUploadIdMarker><Upload><Key>{key}</Key><UploadId>{name}</UploadId>"
                       f"<Initiated>{timestamp(began)}</Initiated></Upload>"
                       for key, name, began in rest[:1])
        self.answer(200, f"<ListMultipartUploadsResult><IsTruncated>{str(len(rest) > 1).lower()}"
                    f"</IsTruncated>{page}</ListMultipartUploadsResult>".encode())

    def upload(self, store, key, query, body):
        if query["uploadId"] not in store.uploads:
            return self.refuse(404, "NoSuchUpload")
        parts = store.uploads[query["uploadId"]].parts
        if self.command == "PUT":
            parts[int(query["partNumber"])] = body
            store.part_sizes.append(len(body))
            return self.answer(200, ETag=f'"{hashlib.md5(body).hexdigest()}"')
        if self.command == "POST":
            listed = [(int(part.findtext("PartNumber")), part.findtext("ETag"))
                      for part in xml.etree.ElementTree.fromstring(body)]
            held = [(number, f'"{hashlib.md5(part).hexdigest()}"')
                    for number, part in sorted(parts.items())]
            *sizes, last = (len(part) for _, part in sorted(parts.items()))
            if listed != held or any(size != sizes[0] or size < last for size in sizes):
                return self.refuse(400, "InvalidPart")
            if self.headers["If-None-Match"] == "*" and key in store.objects:
                return self.refuse(412, "PreconditionFailed")
            store.objects[key] = b"".join(part for _, part in sorted(parts.items()))
        del store.uploads[query["uploadId"]]
        return self.answer(200, b"<CompleteMultipartUploadResult/>")

    def read(self, content):
        if self.command == "HEAD":
            return self.answer(200, length=len(content))
        first, last = (int(end) for end in self.headers["Range"].split("=")[1].split("-"))
        return self.answer(206, content[first:last + 1])


Upload = collections.namedtuple("Upload", "key began parts")


class S3Server:
    """`objects` by key; `uploads` that are neither complete nor abandoned."""

    def __init__(self, certificates=None):
        self.objects = {}
        self.uploads = {}
        self.requests = collections.Counter()  # by operation_of()
        self.part_sizes = []
        # The secret and the session token by access key id.
        self.keys = {ACCESS["AWS_ACCESS_KEY_ID"]: (ACCESS["AWS_SECRET_ACCESS_KEY"], None)}
        self.expired = set()  # access key ids
        self.signers = []  # the access key id of each accepted request
        self.denied = set()  # operations
        # By operation: functions of (handler, serve) that each take the place of one request.
        self.faults = collections.defaultdict(list)
        self.virtual_hosts = False
        self.numbers = itertools.count()
        self.busy = 0  # so many requests are refused for now
        self.token = None  # what it names as the next page of every list; None: the right one
        self.server = ThreadingHTTPServer(("127.0.0.1", free_ports(1)[0]), Handler)
        self.server.store = self
        self.scheme = "https" if certificates else "http"
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates.cert, certificates.key)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.thread = threading.Thread(target=self.server.serve_forever, args=(0.05,))

    def begin(self, key, age_s=0):
        """Creates an upload and returns its id."""
        name = f"upload/{next(self.numbers)}="
        self.uploads[name] = Upload(key, time.time() - age_s, {})
        return name

    def environment(self):
        return {**ACCESS,
                "AWS_ENDPOINT_URL": f"{self.scheme}://127.0.0.1:{self.server.server_port}"}

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.thread.join()
        self.server.server_close()
