"""Clients that write all the time and count what fails: tests/operator/kube/writers.cc."""
import json
import os
import subprocess

from verdict import check, say


class WriterProcess:
    def __init__(self, binaries, *flags):
        self.process = subprocess.Popen([os.path.join(binaries, "aspen-writers"), *flags],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def command(self, name):
        self.process.stdin.write(name + "\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline())

    def mark(self):
        """What has happened since the last mark."""
        return self.command("mark")

    def end(self):
        """What has happened in all."""
        result = self.command("end")
        self.process.wait(30)
        return result

    def end_without_loss(self, what):
        """As end(), and checks that every acknowledged write is there."""
        result = self.end()
        say(f"{what}: {result['acknowledged']} writes were acknowledged, {result['lost']} are lost")
        check(result["lost"] == 0, f"{what}: {result['lost']} acknowledged writes are lost")
        return result
