"""The availability promise of docs/guarantees.md, on real volumes that the data fills."""
import base64
import random

from client import NO_SPACE, Failed, eventually
from gateway_client import coded
from model import require
from nodes import MIB, SEGMENT
from plan import EVERYTHING, Operation

from .storage import compact

RESERVE = 3 * SEGMENT
# Beyond the reserve and the data: the newest log segment, one that waits for its purge, the
# hysteresis, and what the state store takes while it rewrites files.
SLACK = 3 * SEGMENT
WRITTEN_MAX = 130  # values of 1 MiB
FILLED = {"key": coded("fill/"), "range_end": coded("fill0")}


class FillCluster(Operation):
    """Makes some volumes small, and writes until the cluster refuses puts or those have long been
    full. Then a delete and a compaction must free every member, on the same small volumes."""
    needs = "disks"

    def draw(self, dice, state):
        members = state.members
        small = dice.sample(members, dice.randint(1, len(members)))
        self.room_mib = {i: dice.choice((25, 40, 70)) for i in sorted(small)}
        self.down = dice.choice(members) if len(members) > 2 and dice.random() < 0.5 else None
        # A member that returns to a full cluster has missed more than the log retains.
        self.returns_early = self.down is not None and dice.random() < 0.5
        self.backup = dice.random() < 0.5
        return EVERYTHING

    def apply(self, run):
        nodes = run.nodes
        for i, room in self.room_mib.items():
            nodes.limit_disk(i, RESERVE + room * MIB)
        if self.down is not None:
            nodes.stop([self.down])
        written = self.fill(run)
        if self.returns_early:
            nodes.start(self.down)
        if written < WRITTEN_MAX:
            self.check_full(nodes)
        if self.backup:
            nodes.retry_ctl("snapshot", "save", f"{nodes.dir}/full-{run.model.revisions.newest}.db")
        count = int(nodes.request("kv/range", **FILLED, count_only=True).get("count", 0))
        require(count >= written, "an acknowledged write is lost", f"{count} of {written} values")
        nodes.request("kv/deleterange", **FILLED)
        compact(run, nodes.revision())
        if self.down is not None and not self.returns_early:
            nodes.start(self.down)
        for i in nodes.members:
            eventually(lambda: not nodes.roots[i].must("maintenance/status").get("errors")
                       and nodes.roots[i].must("kv/put", key=coded("health")),
                       "a full member recovers after a delete and a compaction")
        for i in self.room_mib:
            nodes.unlimit_disk(i)
        for path in nodes.disk(0).parent.glob("full-*.db"):
            path.unlink()

    def fill(self, run):
        """Returns the number of values that were stored. The model's writers cannot do this: each
        of their deletes comes with a put."""
        nodes, dice = run.nodes, random.Random(run.seed)

        def has_space(i, written):
            return i != self.down and self.room_mib.get(i, 1000) * MIB > written * MIB + SLACK

        def put(written):
            through = max(nodes.running(), key=lambda i: self.room_mib.get(i, 1000))
            try:
                nodes.roots[through].must("kv/put", key=coded(f"fill/{written}"),
                                          value=base64.b64encode(dice.randbytes(MIB)).decode())
                return "stored"
            except Failed as error:
                if not error.says(NO_SPACE):
                    raise
                require(2 * sum(has_space(i, written) for i in nodes.members) <= len(nodes.members),
                        "a put is refused although a majority has space", error)
                return "refused"

        for written in range(WRITTEN_MAX):
            if eventually(lambda: put(written), "a put is stored or refused") == "refused":
                run.say(f"the cluster is full after {written} MiB")
                return written
        return WRITTEN_MAX

    def check_full(self, nodes):
        nodes.request("lease/revoke", done=["lease not found"], ID=1 << 40)
        member = nodes.request("cluster/member/list")["members"][0]
        nodes.request("cluster/member/update", ID=member["ID"], peerURLs=member["peerURLs"])
