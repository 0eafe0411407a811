#!/usr/bin/env python3
"""Runs the cases of store_test.cc against the mock S3 server. Argument: the test program."""
import os
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from s3_server import BUCKET, S3Server  # noqa: E402


def main():
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    with S3Server() as server, tempfile.TemporaryDirectory() as home:
        subprocess.run([sys.argv[1], "--gtest_filter=*/StoreContract.*"], check=True,
                       env={**inherited, **server.environment(), "HOME": home,
                            "ASPEN_TEST_BUCKET": f"s3://{BUCKET}"})
        if not server.objects or server.uploads:
            sys.exit(f"{len(server.objects)} objects; uploads left: {list(server.uploads)}")


if __name__ == "__main__":
    main()
