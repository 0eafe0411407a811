#!/usr/bin/env python3
"""operator/quickstart with built programs: the demo, interruptions, and what it leaves behind.

usage: quickstart_test.py local      on a Kubernetes of its own; needs root
       quickstart_test.py context    with --context, on the Kubernetes of KUBECONFIG
"""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "kube"))
import kube  # noqa: E402
from kube import kubectl  # noqa: E402
from verdict import check, run_main, say, skip_without, told  # noqa: E402

NAME = "quickstart-test"
QUICKSTART = ["env", f"ASPEN_QUICKSTART={NAME}", f"{kube.SOURCE}/operator/quickstart"]
CLUSTER = [f"{kube.SOURCE}/tests/kube/cluster", "--name", NAME]
NAMESPACE = "aspen-quickstart"
DEMO = ("$ helm install", "is the new leader", "     hello from Kubernetes\n", "5/5",
        "demo-4 joined as a learner", 'up{instance="demo-4", job="aspen"} => 1',
        'aspen_operator_cluster_ready{instance="aspen-operator-')


def run(*command):
    return kube.run(list(command), stdin="", timeout=600, check=False)


def start_until(text, *arguments):
    """Returns the running quickstart and its output, once that has `text`."""
    process = subprocess.Popen([*QUICKSTART, "start", *arguments], stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    output = ""
    for line in process.stdout:
        output += line
        if text in line:
            say(f"reached '{text}'")
            return process, output
    raise AssertionError(f"the quickstart ended before '{text}':\n{output}")


def interrupt_at(text, number, *arguments):
    process, _ = start_until(text, *arguments)
    process.send_signal(number)
    process.communicate(timeout=300)  # no process that it leaves may hold its output open
    check(process.returncode == (-number if number == signal.SIGKILL else 130),
          f"status {process.returncode} after {number!r} at '{text}'")


def check_nothing_left():
    """Every process of the quickstart has its name in the environment or in a mount."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            traces = (process / "environ").read_bytes() + (process / "mountinfo").read_bytes()
            check(NAME.encode() not in traces, f"left behind: {(process / 'cmdline').read_text()}")
        except OSError:
            pass  # it has exited


def in_member(*arguments):
    return run(*CLUSTER, "exec", "kubectl", "exec", "demo-0", "--", "aspenctl", *arguments)


def local():
    skip_without(os.geteuid() != 0 and "root")
    told(run(*CLUSTER, "down"), 0)
    try:
        interrupt_at("$ helm install", signal.SIGKILL)
        first, output = start_until("Press Ctrl-C")
        check(all(text in output for text in DEMO), f"the demo is incomplete:\n{output}")
        told(run(*QUICKSTART, "--demo-only"), 0, "already running", f"--name {NAME} shell")
        told(run(*CLUSTER, "exec", *QUICKSTART, "stop"), 1, "leave that shell")
        told(run(*QUICKSTART, "stop", "--context", "another"), 1, "uses the local Kubernetes")
        told(in_member("put", "mine", "survives"), 0)
        told(run(*QUICKSTART, "stop"), 0)
        check(first.wait(60) == 0, "stop ends the first quickstart")
        check_nothing_left()

        second, _ = start_until("Press Ctrl-C")
        told(in_member("get", "mine"), 0, "survives")
        second.send_signal(signal.SIGINT)
        check(second.wait(120) == 130, "Ctrl-C ends the quickstart")
        check_nothing_left()
    finally:
        run(*QUICKSTART, "stop")
        run(*CLUSTER, "down")


def cluster_objects():
    kinds = "namespaces,crds,clusterroles,clusterrolebindings,validatingadmissionpolicies"
    return set(kubectl("get", kinds, "-o", "name").split())


def check_refusals(given):
    told(run(*QUICKSTART, "--context", "misspelt"), 1, "no context 'misspelt'", given[1])
    crd = f"{kube.CHART}/files/aspenbackups.yaml"
    for foreign, text in ((["namespace", NAMESPACE], "not created by the quickstart"),
                          (["-f", crd], "another Aspen installation")):
        kubectl("create", *foreign)
        before = cluster_objects()
        told(run(*QUICKSTART, *given), 1, text)
        told(run(*QUICKSTART, "stop", *given), 0, "no namespace in this cluster")
        check(cluster_objects() == before, f"the cluster with {foreign} is unchanged")
        kubectl("delete", *foreign)


def check_foreign_resources_survive(given):
    process, _ = start_until("== Create a three-member cluster", *given)
    kubectl("apply", "-n", "default", "-f", kube.SAMPLE)
    told(run(*QUICKSTART, "stop", *given), 0, "the CRDs are kept", "default/demo")
    check(process.wait(60) == 0, "stop ends the quickstart")
    kubectl("delete", "-n", "default", "-f", kube.SAMPLE)
    kube.delete_data("default", "demo")
    told(run(*QUICKSTART, "stop", *given), 0, '"aspenclusters.aspen.io" deleted')


def context():
    kube.need()
    kube.remove_definitions()
    given = ["--context", kubectl("config", "current-context").strip()]
    before = cluster_objects()
    check_refusals(given)
    check_foreign_resources_survive(given)
    interrupt_at("$ helm install", signal.SIGKILL, *given)
    told(run(*QUICKSTART, "stop"), 1, f"stop --context {given[1]}")
    with tempfile.NamedTemporaryFile("w") as other:
        # A command that used the current context would fail.
        print("apiVersion: v1\nkind: Config\ncurrent-context: another", file=other, flush=True)
        told(run("env", f"KUBECONFIG={other.name}:{os.environ['KUBECONFIG']}", *QUICKSTART,
                 "--demo-only", *given), 0, *DEMO)
    check(cluster_objects() <= before, f"left in the cluster: {cluster_objects() - before}")
    check_nothing_left()


if __name__ == "__main__":
    # A background job inherits an ignored SIGINT, which a shell cannot trap.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    run_main({"local": local, "context": context}[sys.argv[1]])
