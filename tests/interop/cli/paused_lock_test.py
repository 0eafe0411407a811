#!/usr/bin/env python3
"""`aspenctl lock NAME -- CMD` exits with 3 if it lost the lock while it was paused, even if CMD
ended during the pause. On resuming, its threads race, so each case has several holders."""
import contextlib
import os
import signal

import search_path  # noqa: F401
import aspenctl
from aspenctl import Running, ask, expect
from verdict import run_main

HOLDERS = 6
COMMAND = ["sh", "-c", "trap 'exit 0' USR1; echo $$; while :; do sleep 0.1; done"]


def state_of(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        return file.read().rsplit(")", 1)[1].split()[0]


def lose_during_a_pause(endpoints, name, ttl, lose):
    with contextlib.ExitStack() as stack:
        holders = []
        for number in range(HOLDERS):
            holder = stack.enter_context(
                Running(endpoints, "lock", f"{name}/{number}", "--ttl", ttl, "--", *COMMAND))
            command = holder.wait_for(Running.rows, "the command runs")[0]
            holder.process.send_signal(signal.SIGSTOP)
            holder.wait_for(lambda h: state_of(h.process.pid) == "T", "the pause")
            os.kill(command, signal.SIGUSR1)
            holder.wait_for(lambda _, pid=command: state_of(pid) == "Z", "the command ends")
            holders.append(holder)
        lose()
        holders[0].wait_for(lambda _: not ask(endpoints, "get", f"{name}/", "--prefix")["kvs"],
                            "the locks are lost")
        ends = [(each.end(signal.SIGCONT), f"lost {name}/" in each.errors()) for each in holders]
        expect(ends, [(3, True)] * HOLDERS, "exit status, and whether the loss is reported")


def the_lease_expires(cluster):
    lose_during_a_pause(cluster.endpoints(), "expired", "3", lambda: None)


def the_key_is_deleted(cluster):
    lose_during_a_pause(cluster.endpoints(), "deleted", "300",
                        lambda: ask(cluster.endpoints(), "del", "deleted/", "--prefix"))


if __name__ == "__main__":
    run_main(aspenctl.main, [the_lease_expires, the_key_is_deleted])
