#!/usr/bin/env python3
"""A few scenarios of etcd's robustness suite pass, and a falsified history fails."""
import subprocess
import sys
import tempfile
from pathlib import Path

RUN = [sys.executable, Path(__file__).with_name("run"), "--loaded"]
SCENARIOS = ("KubernetesLowTraffic/ClusterOfSize3/Kill", "ClusterOfSize3/raftAfterApplySnap=panic",
             "ClusterOfSize1/walBeforeSync=panic")


def main():
    status = subprocess.run([*RUN, *SCENARIOS]).returncode
    if status != 0:
        return status
    with tempfile.TemporaryDirectory() as results:
        done = subprocess.run([*RUN, "--tamper=request", f"--results={results}",
                               "KubernetesLowTraffic/ClusterOfSize1/Kill"],
                              stdout=subprocess.PIPE, text=True)
    if done.returncode == 1 and "validator watch: Failure" in done.stdout:
        print("the watch validator rejected a falsified request")
        return 0
    print(f"FAILED: the watch validator should reject a falsified request:\n{done.stdout}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
