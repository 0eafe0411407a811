#!/usr/bin/env python3
"""gRPC's own program for Go finds nothing wrong with the product's server: the table is in
tests/api/grpc_interop/README.md. Exit 77: there is no go, or gRPC's module cannot be had.
"""
import os
import subprocess
import tempfile

from clients_test import built_by_go, processes, work_folder
from ports import free_ports
from verdict import run_main


def main():
    binaries = os.environ["ASPEN_BIN"]
    program = built_by_go("grpc", ".", os.path.join(work_folder(), "grpc-cases"))
    address = f"127.0.0.1:{free_ports(1)[0]}"
    with tempfile.TemporaryDirectory() as folder:
        server = processes.start([os.path.join(binaries, "aspen-test-service"), address],
                                 os.path.join(folder, "log"))
        try:
            return subprocess.run([program, address], timeout=60, check=False).returncode
        finally:
            processes.stop([server])


if __name__ == "__main__":
    run_main(main)
