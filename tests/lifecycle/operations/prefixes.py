"""One tenant's prefix is restored over its keys, or moved in from another cluster."""
import os

from auth_client import prefix
from client import COMPACTED, ROOT_PASSWORD, Failed, eventually, revision_of
from gateway_client import coded
from model import Violation, require_equal
from nodes import SPARE
from plan import BACKUPS, RIGHTS, Operation


class RestorePrefix(Operation):
    needs = "prefixes"
    weight = 2

    def draw(self, dice, state):
        self.number = dice.getrandbits(40)
        return {BACKUPS, RIGHTS}

    def apply(self, run):
        nodes, tenant = run.nodes, f"tenant-{self.number}/"

        def put(keys, value, lease=0):
            return revision_of(nodes.request("kv/txn", success=[
                {"request_put": {"key": coded(f"{tenant}{key}"), "value": coded(value),
                                 "lease": lease}} for key in keys]))

        def pairs():
            found = nodes.request("kv/range", **prefix(tenant))
            return [(kv["key"], kv["value"], kv.get("lease")) for kv in found.get("kvs", [])]
        nodes.request("lease/grant", done=["already exists"], ID=self.number, TTL=3600)
        put(range(100), "old")
        put(range(100, 200), "old", self.number)
        wanted, file = pairs(), os.path.join(nodes.dir, f"tenant-{self.number}.db")
        nodes.retry_ctl("snapshot", "save", file)
        nodes.request("lease/revoke", done=["lease not found"], ID=self.number)
        replaced = put([*range(50), *range(200, 250)], "new")
        self.bring_back(nodes, tenant, file)
        require_equal(pairs(), wanted, "a prefix came back with other keys", tenant)
        if nodes.request("kv/range", done=[COMPACTED], **prefix(tenant),
                         revision=replaced) is not True:
            raise Violation("a replaced prefix serves its old history", tenant)
        put(["after"], "the fence is lifted")
        os.remove(file)

    def bring_back(self, nodes, tenant, file):
        nodes.retry_ctl("prefix", "restore", tenant, "--snapshot", file, "--replace")


class MovePrefix(RestorePrefix):
    def bring_back(self, nodes, tenant, file):
        nodes.wipe(SPARE)
        nodes.kinds[SPARE] = "aspen-node"
        nodes.ctl("snapshot", "restore", file, "--bump-revision", 0, "--data-dir",
                  nodes.data_dir(SPARE), "--member", nodes.member_argument(SPARE), at=[SPARE])
        nodes.start(SPARE)
        with open(file, "w") as password:
            password.write(ROOT_PASSWORD)

        def move():
            return nodes.ctl("prefix", "move", tenant, "--replace", "--to",
                             ",".join(nodes.client[i] for i in nodes.running()),
                             "--to-user", "root", "--to-password-file", file, at=[SPARE])
        eventually(move, "a prefix moves")
        try:
            nodes.roots[SPARE].must("kv/range", **prefix(tenant))
            raise Violation("the source serves a prefix that has moved", tenant)
        except Failed as error:
            if not error.says("has moved"):
                raise
        nodes.stop([SPARE], "TERM")
