#!/usr/bin/env python3
"""aspenctl against a store that fails, loses responses and denies permissions, and with each source
of credentials. The store, STS and the container endpoint are mocks on loopback."""
import json
import os
import signal
import tempfile
import threading
import time
import unittest
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock

import search_path  # noqa: F401
from aspenctl import Running, follow_into
from certificates import Certificates
from cluster import Cluster, free_ports, wait_until
from s3_server import BUCKET, REGION, S3Server, timestamp

PLACE = f"s3://{BUCKET}/shop"
OBJECT = f"s3://{BUCKET}/one.db"
ROLE = "arn:aws:iam::123456789012:role/backup"
DAY_S = 24 * 3600
cluster = None


def setUpModule():
    global cluster
    cluster = unittest.enterModuleContext(Cluster.formed(1))


def refusing(status, code, **headers):
    body = f"<Error><Code>{code}</Code></Error>".encode()
    return lambda handler, _: handler.answer(status, body, **headers)


def dropping(handler, _):
    handler.drop()


def losing_the_response(handler, serve):
    with mock.patch.object(handler, "answer"):
        serve()
    handler.drop()


class StoreTest(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.store = self.enterContext(S3Server())
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
        self.enterContext(mock.patch.dict(
            os.environ, {**inherited, "HOME": self.home, **self.store.environment()}, clear=True))

    def aspenctl(self, *arguments, fails_with=None):
        done = cluster.aspenctl(*arguments, limit_s=60)
        self.assertEqual(done.returncode, 1 if fails_with else 0, done.stderr)
        self.assertIn(fails_with or "", done.stderr)

    def save(self, fails_with=None):
        self.aspenctl("snapshot", "save", OBJECT, fails_with=fails_with)

    def write(self, name, text):
        path = os.path.join(self.home, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path + ".new", "w", encoding="utf-8") as file:
            file.write(text)
        os.replace(path + ".new", path)
        return path

    def follow(self):
        follower = self.enterContext(follow_into(cluster.client[0], PLACE))
        follower.wait_for(lambda _: any(key.endswith(".db") for key in list(self.store.objects)),
                          "the base backup")
        return follower

    def store_a_change(self, follower):
        before = sum(row["changes"] for row in follower.rows())
        self.aspenctl("put", "key", "value")
        follower.wait_for(lambda f: sum(row["changes"] for row in f.rows()) > before, "the change")


class Faults(StoreTest):
    def test_transient_errors_are_retried(self):
        self.store.faults["GetObject"] = [dropping]  # the very first request
        self.store.faults["CreateUpload"] = [refusing(500, "InternalError")]
        self.store.faults["UploadPart"] = [refusing(400, "RequestTimeout")]
        self.store.faults["CompleteUpload"] = [refusing(200, "InternalError")]
        self.save()
        self.assertFalse(any(self.store.faults.values()))
        self.assertEqual(self.store.uploads, {})

    def test_attempts_are_limited(self):
        os.environ["AWS_MAX_ATTEMPTS"] = "2"
        self.store.faults["UploadPart"] = [refusing(500, "InternalError")] * 3
        self.save(fails_with="InternalError")
        self.assertEqual(self.store.requests["UploadPart"], 2)
        self.assertEqual((self.store.objects, self.store.uploads), ({}, {}))

    def test_the_wrong_region_is_named(self):
        self.store.faults["ListObjects"] = [
            refusing(301, "PermanentRedirect", **{"x-amz-bucket-region": "eu-west-3"})]
        self.aspenctl("backup", "list", PLACE, fails_with="AWS_REGION=eu-west-3")

    def test_a_lost_completion_response_is_a_success(self):
        self.store.faults["CompleteUpload"] = [losing_the_response]
        self.save()
        self.aspenctl("snapshot", "verify", OBJECT)

    def test_another_writers_object_is_no_proof_of_completion(self):
        def complete_with_other_content(handler, serve):
            losing_the_response(handler, serve)
            self.store.objects["one.db"] = bytes(len(self.store.objects["one.db"]))
        self.store.faults["CompleteUpload"] = [complete_with_other_content]
        self.save(fails_with="NoSuchUpload")
        self.assertIn("one.db", self.store.objects)

    def test_a_signal_aborts_the_upload_while_the_store_hangs(self):
        for command, number in ((("backup", "create", PLACE), signal.SIGTERM),
                                (("snapshot", "save", OBJECT), signal.SIGTERM),
                                (("snapshot", "save", OBJECT), signal.SIGINT)):
            arrived, release = threading.Event(), threading.Event()

            def hang(handler, _, arrived=arrived, release=release):
                arrived.set()
                release.wait()
                handler.drop()
            self.addCleanup(release.set)
            self.store.faults["UploadPart"] = [hang]
            # A test that runs in the background inherits an ignored SIGINT.
            self.addCleanup(signal.signal, signal.SIGINT,
                            signal.signal(signal.SIGINT, signal.default_int_handler))
            with self.subTest(command), Running(cluster.client[0], *command) as running:
                self.assertTrue(arrived.wait(30))
                self.assertEqual(running.end(number), -number)
                self.assertEqual(self.store.uploads, {})

    def test_change_logs_need_no_multipart_upload(self):
        follower = self.follow()
        self.store.denied = {"CreateUpload"}
        self.store_a_change(follower)

    def test_only_our_stale_uploads_are_aborted(self):
        name = "aspen-20200101T000000Z.db"
        self.store.begin(f"shop/{name}", 2 * DAY_S)
        self.store.begin(f"shop/{name}", 3 * DAY_S)
        kept = {self.store.begin(f"shop/{name}", DAY_S / 2),
                self.store.begin("shop/a.tar", 2 * DAY_S),
                self.store.begin(f"shop/a/{name}", 2 * DAY_S),
                self.store.begin(f"shop2/{name}", 2 * DAY_S)}
        self.aspenctl("backup", "create", PLACE)
        self.assertEqual(set(self.store.uploads), kept)


class Permissions(StoreTest):
    def test_a_key_needs_no_permission_to_list(self):
        self.store.denied = {"ListObjects", "ListUploads", "DeleteObject"}
        self.save()
        self.save(fails_with="the object already exists")
        self.aspenctl("snapshot", "verify", OBJECT)
        self.aspenctl("backup", "create", PLACE)
        self.aspenctl("backup", "list", PLACE, fails_with="needs s3:ListBucket")

    def test_a_store_needs_no_conditional_writes(self):
        self.store.denied = {"ListObjects"}
        self.store.faults["CompleteUpload"] = [refusing(501, "NotImplemented")]
        self.save()

    def test_a_key_that_cannot_read_destroys_nothing(self):
        self.store.denied = {"GetObject"}
        self.save(fails_with="needs s3:GetObject")
        self.assertIn("one.db", self.store.objects)
        self.store.objects["one.db"] = b"older"
        self.save(fails_with="the object already exists")
        self.assertEqual((self.store.objects, self.store.uploads), ({"one.db": b"older"}, {}))


class Addresses(StoreTest):
    def test_virtual_hosts(self):
        """libcurl itself resolves *.localhost to loopback."""
        self.store.virtual_hosts = True
        os.environ.update(AWS_ENDPOINT_URL=f"http://localhost:{self.store.server.server_port}",
                          AWS_S3_ADDRESSING_STYLE="virtual")
        self.aspenctl("backup", "create", PLACE, "--keep", "1")

    def test_a_private_ca(self):
        certificates = Certificates(self.home)
        os.environ.update(self.enterContext(S3Server(certificates)).environment())
        self.save(fails_with="AWS_CA_BUNDLE")
        os.environ["AWS_CA_BUNDLE"] = certificates.ca
        self.save()


class Issuer(BaseHTTPRequestHandler):
    """STS for a POST, a container endpoint for a GET. Each response has a new key."""

    def log_message(self, *_):
        pass

    def reply(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def issue(self, token):
        test = self.server.test
        test.tokens.append(token)
        if token not in test.valid_tokens:
            return None
        key_id = f"temporary{len(test.tokens)}"
        test.store.keys[key_id] = (f"{key_id}/secret", f"{key_id}+token")
        return {"AccessKeyId": key_id, "SecretAccessKey": f"{key_id}/secret",
                "Token": f"{key_id}+token", "Expiration": timestamp(time.time() + test.lifetime_s)}

    def do_GET(self):
        key = self.issue(self.headers["Authorization"])
        return self.reply(200, json.dumps(key)) if key else self.reply(401, "unknown token\n")

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(
            self.rfile.read(int(self.headers["Content-Length"])).decode()))
        key = self.issue(form.pop("WebIdentityToken"))
        if not key or form != {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15",
                               "RoleArn": ROLE, "RoleSessionName": "aspenctl"}:
            return self.reply(400, "<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error>"
                              "</ErrorResponse>")
        key["SessionToken"] = key.pop("Token")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in key.items())
        return self.reply(200, "<AssumeRoleWithWebIdentityResponse>"
                          f"<AssumeRoleWithWebIdentityResult><Credentials>{fields}</Credentials>"
                          "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")


class Credentials(StoreTest):
    def setUp(self):
        super().setUp()
        del os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
        self.tokens = []  # that the issuer has seen
        self.valid_tokens = {"first+&=", "second"}
        self.lifetime_s = 3600
        self.token_file = self.write("token", "first+&=\n")
        issuer = self.enterContext(ThreadingHTTPServer(("127.0.0.1", free_ports(1)[0]), Issuer))
        issuer.test = self
        threading.Thread(target=issuer.serve_forever, args=(0.05,)).start()
        self.addCleanup(issuer.shutdown)
        self.issuer_url = f"http://127.0.0.1:{issuer.server_port}"

    def use_web_identity(self):
        os.environ.update(AWS_WEB_IDENTITY_TOKEN_FILE=self.token_file, AWS_ROLE_ARN=ROLE,
                          AWS_ENDPOINT_URL_STS=self.issuer_url)

    def use_container_endpoint(self):
        os.environ.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=self.issuer_url + "/v1/credentials",
                          AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=self.token_file)

    def check_renewal_before_expiry(self):
        """The store never rejects a key here, so only the expiry time causes a renewal."""
        self.lifetime_s = 2
        follower = self.follow()
        self.write("token", "second")
        wait_until(lambda: self.store_a_change(follower) or self.tokens[-1] == "second",
                   "a renewal with the rotated token")
        self.assertEqual(follower.end(), 0)

    def test_web_identity_is_renewed(self):
        self.use_web_identity()
        self.check_renewal_before_expiry()

    def test_container_credentials_are_renewed(self):
        self.use_container_endpoint()
        self.check_renewal_before_expiry()

    def test_credentials_are_cached(self):
        self.use_web_identity()
        self.save()
        self.assertLessEqual(len(self.tokens), 3)

    def test_rejected_credentials_are_renewed_at_once(self):
        def expire(handler, _):
            self.store.expired.add(self.store.signers[-1])
            handler.refuse(400, "ExpiredToken")
        self.use_container_endpoint()
        self.store.faults["UploadPart"] = [expire]
        self.save()
        self.assertEqual(len(self.store.expired), 1)

    def test_the_issuers_error_is_shown(self):
        self.valid_tokens = set()
        self.use_container_endpoint()
        self.save(fails_with="401: unknown token")
        self.use_web_identity()
        self.save(fails_with=f"{ROLE}: the server returned InvalidIdentityToken")

    def test_the_container_token_bypasses_the_proxy(self):
        """The proxy is a reserved loopback port without a listener."""
        self.use_container_endpoint()
        os.environ.update(http_proxy=f"http://127.0.0.1:{free_ports(1)[0]}", no_proxy="localhost",
                          AWS_ENDPOINT_URL=f"http://localhost:{self.store.server.server_port}")
        self.aspenctl("backup", "list", PLACE)

    def test_a_profile_is_read_again(self):
        def rotate(key_id):
            self.store.keys[key_id] = ("secret", None)
            self.write(".aws/credentials",
                       f"[b]\naws_access_key_id = {key_id}\naws_secret_access_key = secret\n")
        self.write(".aws/config", f"[profile b]\nregion = {REGION}\n")
        os.environ["AWS_PROFILE"] = "b"
        rotate("old")
        follower = self.follow()
        rotate("new")
        self.store_a_change(follower)
        self.assertEqual(self.store.signers[-1], "new")

    def test_follow_exits_when_a_key_from_the_environment_expires(self):
        os.environ.update(self.store.environment())
        follower = self.follow()
        self.store.expired.add(os.environ["AWS_ACCESS_KEY_ID"])
        self.aspenctl("put", "key", "value")
        self.assertEqual(follower.wait(), 1)
        self.assertIn("ExpiredToken", follower.errors())


if __name__ == "__main__":
    unittest.main()
