"""The counter of examples/replicated: its sum survives the death of a node, and its return."""
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(os.environ["ASPEN_SOURCE"]) / "tests" / "support"))
import ports  # noqa: E402
from verdict import run_main  # noqa: E402

PROGRAM = pathlib.Path(os.environ["ASPEN_BIN"]) / "replicated-counter"


class Counter:
    def __init__(self, *words):
        self.process = subprocess.Popen([PROGRAM, *map(str, words)], text=True, bufsize=1,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.process.stdout.readline()  # it counts from now on

    def add(self, number):
        self.process.stdin.write(f"{number}\n")

    def sum(self):
        self.process.stdin.write("\n")
        return self.process.stdout.readline().strip()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def end(self):
        self.process.stdin.close()
        return self.process.wait()


def count(folder):
    """What the counters say, and how they end."""
    a, b, c = ports.free_ports(6)[::2]
    counters = [Counter(folder / "a", a), Counter(folder / "b", b), Counter(folder / "c", c, a, b)]
    for number, counter in zip((20, 15, 7), counters):
        counter.add(number)
        counter.sum()  # answered when the number is kept
    yield [counter.sum() for counter in counters]
    counters[2].kill()  # the leader, as it made the cluster
    counters[0].add(58)
    yield [counters[0].sum(), counters[1].sum()]
    counters[2] = Counter(folder / "c", c)
    yield [counters[2].sum()]
    yield [counter.end() for counter in counters]


def main():
    with tempfile.TemporaryDirectory(prefix="aspen-counter-") as folder:
        said = list(count(pathlib.Path(folder)))
    print(said)
    return 0 if said == [["42"] * 3, ["100"] * 2, ["100"], [0, 0, 0]] else 1


if __name__ == "__main__":
    run_main(main)
