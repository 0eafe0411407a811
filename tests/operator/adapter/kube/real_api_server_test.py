#!/usr/bin/env python3
"""The transport and what stands on it at a real API server, which tests/operator/crd starts. The
tests themselves are a GoogleTest program, the argument; it is told where the server is."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "crd"))
import api_server  # noqa: E402
from verdict import run_main, skip_without  # noqa: E402

KUBECONFIG = """apiVersion: v1
kind: Config
current-context: test
contexts:
- name: test
  context: {{cluster: test, user: test}}
clusters:
- name: test
  cluster:
    server: {url}
    certificate-authority: certificates/apiserver.crt
users:
- name: test
  user:
    token: {token}
"""


def main(program):
    skip_without(api_server.missing())
    with api_server.ApiServer() as server:
        path = os.path.join(server.folder, "kubeconfig")
        with open(path, "w") as file:
            file.write(KUBECONFIG.format(url=server.url, token=api_server.TOKEN))
        environment = dict(os.environ, ASPEN_TEST_KUBECONFIG=path,
                           ASPEN_TEST_API_PID=str(server._processes[1].pid))
        return subprocess.run([program, *sys.argv[2:]], env=environment).returncode


if __name__ == "__main__":
    run_main(main, sys.argv[1])
