#!/usr/bin/env python3
"""A real Prometheus scrapes the pods of operator and cluster in a real Kubernetes by their
annotations, and every query of dashboard and rules has data.

Debian's Prometheus is built without the discovery of Kubernetes, so the pods are read by kubectl;
the labels are those that charts/aspen/files/prometheus.yaml makes.
usage: kube_prometheus_test.py      exit status: 0 passed, 1 failed, 77 something is missing
"""
import json
import pathlib
import re
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operator" / "kube"))
import kube  # noqa: E402
import prometheus_test  # noqa: E402
import queries  # noqa: E402
from kube import kubectl, run  # noqa: E402
from verdict import run_main  # noqa: E402

SYSTEM = "aspen-system"
SPACE = "aspen-metrics"


def annotated_pods():
    """The targets, as the sample job of the chart finds them."""
    targets = []
    for pod in kube.get("pods")["items"]:
        annotations = pod["metadata"].get("annotations", {})
        if annotations.get("prometheus.io/scrape") != "true" or "podIP" not in pod["status"]:
            continue
        labels = {re.sub(r"\W", "_", name): value
                  for name, value in pod["metadata"].get("labels", {}).items()}
        targets.append({
            "targets": [f"{pod['status']['podIP']}:{annotations['prometheus.io/port']}"],
            "labels": {**labels, "namespace": pod["metadata"]["namespace"],
                       "pod": pod["metadata"]["name"],
                       "__metrics_path__": annotations.get("prometheus.io/path", "/metrics")}})
    return targets


def configuration(home):
    (home / "pods.json").write_text(json.dumps(annotated_pods()))
    return f"""
global: {{scrape_interval: 2s, scrape_timeout: 2s, evaluation_interval: 2s}}
rule_files: ['{queries.FILES / "rules.yaml"}']
scrape_configs:
- job_name: kubernetes-pods
  file_sd_configs:
  - files: ['{home / "pods.json"}']
"""


def set_up():
    kube.remove_definitions()
    run(["kubectl", "create", "namespace", SPACE], check=False)
    run(["helm", "upgrade", "--install", "aspen", kube.CHART, "--namespace", SYSTEM,
         "--create-namespace", "--wait", "--timeout", "110s"])
    sample = kubectl("patch", "--local", "-f", kube.SAMPLE, "--type=merge", "-o", "json", "-p",
                     json.dumps({"spec": {"settings": {"prefixMetrics": 5}}}))
    kubectl("apply", "-n", SPACE, "-f", "-", stdin=sample)
    cluster = kube.Cluster(SPACE, "demo")
    cluster.wait_ready(3, 120)
    return cluster


def tear_down():
    run(["kubectl", "delete", "aspen", "--all", "-n", SPACE, "--timeout=60s"], check=False)
    run(["helm", "uninstall", "aspen", "--namespace", SYSTEM, "--wait"], check=False)
    kube.remove_definitions()
    kube.delete_namespaces(SPACE, SYSTEM)


def change(cluster, ended):
    """Operations have to end while somebody counts them."""
    while not ended.is_set():
        for replicas in (4, 3):
            kubectl("scale", "-n", SPACE, "aspen", cluster.name, f"--replicas={replicas}")
            cluster.wait_ready(replicas, 120)


def measure(cluster, home):
    files = cluster.credentials(home)
    load = prometheus_test.Load(cluster.endpoint(), kube.tls_flags(files))
    load.start()
    process, address = prometheus_test.run_prometheus(home, configuration(home))
    changes = threading.Thread(target=change, args=(cluster, load.ended))
    changes.start()
    try:
        wanted = [each for each in queries.all_queries(interval="20s")
                  if "aspen_standby" not in each[1]]  # only prometheus_test.py has such a cluster
        began = time.monotonic()
        missing = prometheus_test.wait_for_data(address, wanted, process)
        up = {(sample["metric"]["pod"], sample["value"][1])
              for sample in queries.ask(address, "up")}
    finally:
        load.ended.set()
        changes.join()
        process.terminate()
        process.wait()
    print(f"after {time.monotonic() - began:.0f} s: {sorted(up)}")
    for where, query in missing:
        print(f"FAILED: no data: {where}: {query}")
    print(f"{len(wanted) - len(missing)} of {len(wanted)} queries have data")
    # demo-3 comes and goes.
    steady = {name: value for name, value in up if name != "demo-3"}
    return not missing and len(steady) == 4 and all(value == "1" for value in steady.values())


def main():
    kube.need(programs=["prometheus"])
    with tempfile.TemporaryDirectory() as home:
        kube.load_images()
        try:
            return 0 if measure(set_up(), pathlib.Path(home)) else 1
        finally:
            tear_down()


if __name__ == "__main__":
    run_main(main)
