"""A network, mounts and processes of one's own, so that pods may have addresses and names, and that
nothing is left of a test that is killed."""
import fcntl
import os
import socket
import struct
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..", "support"))
from verdict import skip_without  # noqa: E402

INSIDE = "ASPEN_TEST_SANDBOX"
FLAGS = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]


def _unshare():
    return ["unshare", *([] if os.geteuid() == 0 else ["--user", "--map-root-user"]), *FLAGS]


def missing():
    """What this machine lacks; empty: nothing."""
    try:
        done = subprocess.run([*_unshare(), "true"], stderr=subprocess.PIPE, text=True, check=False)
    except OSError as error:
        return f"unshare of util-linux ({error})"
    return "" if done.returncode == 0 else f"namespaces: {done.stderr.strip()}"


def _loopback_up():
    siocsifflags, up, running = 0x8914, 0x1, 0x40
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, siocsifflags, struct.pack("16sH14x", b"lo", up | running))


def enter():
    """Begins this program anew in a sandbox, unless it is in one. Gives its hosts file. Ends the
    process as skipped if there can be no sandbox."""
    if os.environ.get(INSIDE):
        _loopback_up()
        handle, hosts = tempfile.mkstemp(prefix="aspen-hosts-")
        os.close(handle)
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
        os.unlink(hosts)  # the mount keeps it
        return "/etc/hosts"
    skip_without(missing())
    sys.stdout.flush()
    os.environ[INSIDE] = "1"
    os.execvp("unshare", [*_unshare(), sys.executable, *sys.argv])
