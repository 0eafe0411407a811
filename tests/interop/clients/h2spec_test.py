#!/usr/bin/env python3
"""The client port speaks HTTP/2 as h2spec wants it. What may differ stands here with its reason.
Exit 77: there is no go, or h2spec cannot be had.
"""
import os
import re
import subprocess
import xml.etree.ElementTree

from clients_test import built_by_go, work_folder
from cluster import Cluster
from verdict import run_main

PACKAGE = "github.com/summerwind/h2spec/cmd/h2spec"
FORGOTTEN = "nothing is kept of a call that has ended: what still comes for it is passed over"
LENGTHS = "how long a message is stands in the message"
ANSWERED = "the call was answered, and has ended, before its client errs; or not, as it happens"
EXCUSED = {
    ("http2/3.5", "Sends invalid connection preface"): "it is taken for HTTP/1.1, and answered so",
    ("http2/5.1", "half closed (remote): Sends a DATA frame"): ANSWERED,
    ("http2/5.1", "half closed (remote): Sends a HEADERS frame"): ANSWERED,
    ("http2/6.1", 'Sends a DATA frame on the stream that is not in "open" or "half-closed (local)" '
     "state"): ANSWERED,
    ("http2/6.9", "Sends a WINDOW_UPDATE frame with a flow control window increment of 0 on a "
     "stream"): ANSWERED,
    ("http2/8.1", "Sends a second HEADERS frame without the END_STREAM flag"): ANSWERED,
    ("http2/8.1.2.1", "Sends a HEADERS frame that contains a pseudo-header field as trailers"):
        ANSWERED,
    ("http2/5.1", "closed: Sends a DATA frame after sending RST_STREAM frame"): FORGOTTEN,
    ("http2/5.1", "closed: Sends a HEADERS frame after sending RST_STREAM frame"): FORGOTTEN,
    ("http2/5.1", "closed: Sends a DATA frame"): FORGOTTEN,
    ("http2/5.1", "closed: Sends a HEADERS frame"): FORGOTTEN,
    ("http2/5.1.1", "Sends stream identifier that is numerically smaller than previous"): FORGOTTEN,
    ("http2/5.1.2", "Sends HEADERS frames that causes their advertised concurrent stream limit to "
     "be exceeded"): "calls are answered before there are so many",
    ("http2/8.1.2.6", 'Sends a HEADERS frame with the "content-length" header field which does not '
     "equal the DATA frame payload length"): LENGTHS,
    ("http2/8.1.2.6", 'Sends a HEADERS frame with the "content-length" header field which does not '
     "equal the sum of the multiple DATA frames payload length"): LENGTHS,
}


def run(program, address, report):
    """What passed, and what failed."""
    host, port = address.rsplit(":", 1)
    subprocess.run([program, "-h", host, "-p", port, "-P", "/version", "-o", "5", "-j", report],
                   stdout=subprocess.DEVNULL, timeout=300, check=False)
    passed, failed = set(), set()
    with open(report, encoding="utf-8", errors="replace") as file:
        # It quotes frames as they came: no bytes that XML may have.
        text = re.sub("[^\\t\\n\\r\\x20-\ufffd]", "?", file.read())
    for case in xml.etree.ElementTree.fromstring(text).iter("testcase"):
        bad = case.find("failure") is not None or case.find("error") is not None
        (failed if bad else passed).add((case.get("package"), case.get("classname")))
    return passed, failed


def main():
    program = built_by_go("h2spec", PACKAGE, os.path.join(work_folder(), "h2spec-program"))
    with Cluster.formed(1) as cluster:
        passed, failed = run(program, cluster.client[0], os.path.join(cluster.dir, "report.xml"))
    print(f"{len(passed)} passed, {len(failed & EXCUSED.keys())} are excused")
    for package, case in sorted(failed - EXCUSED.keys()):
        print(f"FAILED: {package}: {case}")
    return 1 if failed - EXCUSED.keys() or not passed else 0


if __name__ == "__main__":
    run_main(main)
