#!/usr/bin/env python3
"""A real Prometheus scrapes a cluster under load, and every query of dashboard and rules has data.

The operator is not there: its part is played by operator_metrics.txt, which says what it promises.
usage: prometheus_test.py      exit status: 0 passed, 1 failed, 77 prometheus or etcdctl is missing
"""
import http.server
import itertools
import math
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import cluster  # noqa: E402
import processes  # noqa: E402
import queries  # noqa: E402
from verdict import must, need_programs, run_main  # noqa: E402

LIMIT_S = 60


class Operator(http.server.BaseHTTPRequestHandler):
    scrapes = itertools.count(1)
    text = (HERE / "operator_metrics.txt").read_text().split("SCRAPES counts", 1)[1]

    def do_GET(self):
        page = "# " + self.text.replace("SCRAPES", str(next(self.scrapes)))
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(page.encode())

    def log_message(self, *_):
        pass


def configuration(nodes, demoted, operator):
    """The labels are those that pods get from the chart's PodMonitor or from annotations."""
    targets = "".join(f"""
  - targets: ['{nodes.http[i]}']
    labels: {{namespace: default, pod: '{nodes.name(i)}', aspen_io_cluster: demo}}"""
                      for i in range(len(nodes)))
    return f"""
global: {{scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s}}
rule_files: ['{queries.FILES / "rules.yaml"}']
scrape_configs:
- job_name: nodes
  static_configs:{targets}
  - targets: ['{demoted.http[0]}']
    labels: {{namespace: default, pod: old-0, aspen_io_cluster: old}}
- job_name: operator
  static_configs:
  - targets: ['{operator}']
    labels: {{namespace: aspen-system, pod: aspen-operator-0}}
"""


class Load(threading.Thread):
    """Puts and reads one after the other, so that no rate is zero."""

    def __init__(self, endpoints, credentials=()):
        super().__init__(daemon=True)
        self.command = ["etcdctl", "--endpoints", endpoints, *credentials]
        self.ended = threading.Event()

    def run(self):
        environment = {**os.environ, "ETCDCTL_API": "3"}
        for number in itertools.count():
            if self.ended.is_set():
                return
            for words in (["put", "key", str(number)], ["get", "key"]):
                subprocess.run([*self.command, *words], env=environment, check=False,
                               capture_output=True)


def has_data(prometheus, query):
    """A number, not only the quotient of nothing by nothing."""
    return any(not math.isnan(float(sample["value"][1]))
               for sample in queries.ask(prometheus, query))


def run_prometheus(home, text):
    (home / "prometheus.yml").write_text(text)
    port, = cluster.free_ports(1)
    process = processes.start(
        ["prometheus", f"--config.file={home / 'prometheus.yml'}",
         f"--storage.tsdb.path={home / 'data'}", f"--web.listen-address=127.0.0.1:{port}"],
        home / "log")
    return process, f"http://127.0.0.1:{port}"


def is_ready(prometheus):
    """Until it has read its storage it refuses connections, then queries (503)."""
    try:
        with urllib.request.urlopen(f"{prometheus}/-/ready", timeout=10):
            return True
    except OSError:
        return False


def wait_for_data(prometheus, wanted, process):
    """What has no data when the time is up; each query is asked until it has some."""
    deadline = time.monotonic() + LIMIT_S
    open_ones = wanted
    ready = False
    while open_ones and time.monotonic() < deadline and process.poll() is None:
        ready = ready or is_ready(prometheus)
        try:
            if ready:
                open_ones = [item for item in open_ones if not has_data(prometheus, item[1])]
        except OSError:
            pass  # A slow answer; a wrong query is an error of another type.
        if open_ones:
            time.sleep(0.5)
    return open_ones


def main():
    need_programs("prometheus", "etcdctl")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Operator)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    flags = ["--prefix-metrics", "5"]
    with (tempfile.TemporaryDirectory() as home, cluster.Cluster(flags=flags) as nodes,
          cluster.Cluster(1) as demoted):
        nodes.bootstrap()
        demoted.bootstrap()  # a cluster that was always a primary has no standby metrics
        must(demoted.aspenctl("standby", "demote"))
        load = Load(nodes.endpoints())
        load.start()
        process, address = run_prometheus(
            pathlib.Path(home), configuration(nodes, demoted, f"127.0.0.1:{server.server_port}"))
        try:
            wanted = queries.all_queries(interval="10s")
            missing = wait_for_data(address, wanted, process)
            if process.poll() is not None:
                print((pathlib.Path(home) / "log").read_text()[-3000:])
        finally:
            load.ended.set()
            processes.stop([process])
            server.shutdown()
    for where, query in missing:
        print(f"FAILED: no data: {where}: {query}")
    print(f"{len(wanted) - len(missing)} of {len(wanted)} queries have data")
    return 1 if missing else 0


if __name__ == "__main__":
    run_main(main)
