#!/usr/bin/env python3
"""The program aspen-operator as whoever starts it sees it: exit statuses, pages, metrics, its end.

The API server is one that knows nothing: every path is answered with 404.
"""
import http.server
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.environ["ASPEN_SOURCE"], "tests", "support"))
from cluster import http_get  # noqa: E402
from ports import free_ports  # noqa: E402

OPERATOR = os.path.join(os.environ["ASPEN_BIN"], "aspen-operator")
PATIENCE = 30  # seconds


class EmptyServer(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    asked = set()

    def answer(self):
        self.asked.add(self.path.split("?")[0])
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        known = self.path == "/version"
        body = json.dumps({"gitVersion": "v1.99.0"} if known else {"kind": "Status", "code": 404})
        self.send_response(200 if known else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer

    def log_message(self, *_):
        pass


def run(*arguments):
    return subprocess.run([OPERATOR, *arguments], capture_output=True, text=True, timeout=PATIENCE,
                          env={"PATH": os.environ["PATH"]})


class Program(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="aspen-operator-")
        cls.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyServer)
        threading.Thread(target=cls.server.serve_forever, daemon=True).start()
        cls.kubeconfig = os.path.join(cls.folder, "config")
        with open(cls.kubeconfig, "w") as file:
            file.write(f"""apiVersion: v1
kind: Config
current-context: here
clusters: [{{name: here, cluster: {{server: "http://127.0.0.1:{cls.server.server_port}"}}}}]
contexts: [{{name: here, context: {{cluster: here, user: me}}}}]
users: [{{name: me, user: {{token: abc}}}}]
""")

    @classmethod
    def tearDownClass(cls):
        cls.server.shutdown()
        shutil.rmtree(cls.folder, ignore_errors=True)

    def test_help_and_version_end_with_0(self):
        self.assertIn("--watch-namespaces", run("--help").stdout)
        self.assertRegex(run("--version").stdout, r"^aspen-operator \d+\.\d+\.\d+\n$")

    def test_what_is_wrong_ends_with_2_and_says_what_is_accepted(self):
        for arguments, words in (
                (["--kube-config=x"], "did you mean 'kubeconfig'"),
                (["--kubeconfig=/nowhere"], "/nowhere"),
                ([], "--kubeconfig"),
                (["--kubeconfig", self.kubeconfig, "--listen-http=127.0.0.1"], "host:port"),
                (["--kubeconfig", self.kubeconfig, "--listen-http=192.0.2.1:1"], "192.0.2.1:1")):
            ended = run(*arguments)
            self.assertEqual(ended.returncode, 2, (arguments, ended))
            self.assertIn(words, ended.stderr)

    def test_selfcheck_says_what_is_missing_and_ends_with_1(self):
        ended = run("selfcheck", "--kubeconfig", self.kubeconfig)
        self.assertEqual(ended.returncode, 1, ended)
        self.assertIn("[+] the API server is reachable: Kubernetes v1.99.0", ended.stdout)
        self.assertIn("is not installed", ended.stdout)
        self.assertIn("[-] not allowed", ended.stdout)

    def page(self, path):
        try:
            return http_get(self.address, path, PATIENCE)
        except OSError:
            return 0, ""

    def eventually(self, condition):
        end = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.05)

    def thread_names(self, pid):
        """Without the first one, whose name is that of the program."""
        names = []
        for thread in os.listdir(f"/proc/{pid}/task"):
            if int(thread) != pid:
                with open(f"/proc/{pid}/task/{thread}/comm") as file:
                    names.append(file.read().strip())
        return names

    def test_it_runs_and_says_how_it_is_until_it_is_stopped(self):
        (port,) = free_ports(1)
        self.address = f"127.0.0.1:{port}"
        process = subprocess.Popen(
            [OPERATOR, "--kubeconfig", self.kubeconfig, f"--listen-http=127.0.0.1:{port}"],
            stderr=subprocess.PIPE, text=True)
        try:
            self.eventually(lambda: self.page("/livez")[0] == 200)
            # The resource is not installed.
            self.eventually(lambda: "caches" in self.page("/readyz")[1])
            self.assertEqual(self.page("/readyz")[0], 503)
            self.assertEqual(set(json.loads(self.page("/version")[1])), {"aspen"})
            lease = "/apis/coordination.k8s.io/v1/namespaces/default/leases/aspen-operator"
            self.eventually(lambda: lease in EmptyServer.asked)
            self.eventually(lambda: "aspen-operator" not in self.thread_names(process.pid))
            names = self.thread_names(process.pid)
            self.assertLess({"election", "events", "http", "kube-http", "watch-pods"}, set(names))
            metrics = self.page("/metrics")[1]
            for series in ('aspen_operator_build_info{version="',
                           "aspen_operator_workqueue_depth 0",
                           'aspen_operator_reconcile_total{result="success"} 0',
                           "aspen_operator_reconcile_errors_total 0",
                           'aspen_operator_gate_deferred_total{gate="CatchingUp"} 0',
                           'aspen_operator_operations_total{type="Replace",result="success"} 0',
                           "aspen_operator_leader_election_master_status{",
                           "process_resident_memory_bytes"):
                self.assertIn(series, metrics)
            if shutil.which("promtool"):
                checked = subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True,
                                         capture_output=True)
                self.assertEqual((checked.returncode, checked.stderr), (0, ""), checked.stdout)
        finally:
            process.send_signal(signal.SIGTERM)
            lines = process.communicate(timeout=PATIENCE)[1].splitlines()
        self.assertEqual(process.returncode, 0)
        self.assertEqual(json.loads(lines[-1])["message"], "stopped")


if __name__ == "__main__":
    unittest.main()
