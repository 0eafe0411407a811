#!/usr/bin/env python3
"""A member of aspen-etcd starts under a new name and publishes it; aspen-node refuses."""
import os
import unittest

from members import ASPEN_ETCD, MembersTest, initial_cluster, start_cluster, wait_until
from security_test import path, setUpModule  # noqa: F401
import releases


def rename(member, name, *flags):
    member.kill()
    member.name = name
    member.start(*flags)


def wait_names(members):
    names = {member.name for member in members}
    for member in members:
        wait_until(lambda: set(member.members()) == names, f"{member.name} lists {names}")


class Rename(MembersTest):
    def test_alone_and_with_authentication(self):
        member, = self.new_members("a")
        member.start("--bcrypt-cost=4")
        member.put("k", "v")
        before = member.members()["a"]["ID"]
        rename(member, "b", "--bcrypt-cost=4")
        wait_names([member])
        self.assertEqual((member.members()["b"]["ID"], member.get("k")), (before, "v"))
        member.call("auth/user/add", name="root", password="secret")
        member.call("auth/user/grant", user="root", role="root")
        member.call("auth/enable")
        rename(member, "a")
        member.wait_log("published this member's new name")

    def test_the_first_member_list_has_a_new_client_url(self):
        member, = self.new_members("a")
        member.start()
        member.put("k", "v")
        url = member.client_url.replace("127.0.0.1", "localhost")
        for urls in ([url], [url, member.client_url], [url]):
            rename(member, "a", "--advertise-client-urls=" + ",".join(urls))
            listed = wait_until(lambda: member.call("cluster/member/list", linearizable=True), "up")
            self.assertEqual(listed["members"][0]["clientURLs"], urls)
            member.wait_log("updated this member's client address")

    def test_three_with_peer_tls(self):
        members = a, b, c = self.new_members("a", "b", "c")
        for member in members:
            member.peer_url = member.peer_url.replace("http", "https")
        flags = ["--peer-cert-file", path("server.crt"), "--peer-key-file", path("server.key"),
                 "--peer-trusted-ca-file", path("ca.crt")]
        start_cluster(members, *flags)
        a.put("k", "v")
        c.kill()
        rename(a, "x", *flags)
        rename(b, "y", *flags)
        wait_until(lambda: set(a.members()) == {"x", "y", "c"}, "a renamed majority")
        # The quorum needs c, which knows only the old names.
        b.kill()
        c.start(*flags)
        self.assertEqual(c.get("k"), "v")
        rename(b, "b", *flags)
        wait_names(members)
        b.kill()
        c.kill()
        rename(a, "reset", "--force-new-cluster", *flags)
        wait_names([a])

    @unittest.skipIf(releases.missing(releases.PREVIOUS, ["aspen-etcd"]), "no released aspen-etcd")
    def test_beside_a_released_member(self):
        releases.unpack(releases.PREVIOUS, self.folder, ["aspen-etcd"])
        released = os.path.join(self.folder, "aspen-etcd")
        members = old, new = self.new_members("old", "new")
        old.start(initial_cluster(members), program=released)
        new.start(initial_cluster(members))
        old.put("k", "v")
        rename(new, "renamed")
        self.assertEqual(new.get("k"), "v")
        wait_names(members)
        old.kill()
        old.start(program=released)
        self.assertEqual(old.get("k"), "v")

    def test_aspen_node_refuses_the_directory_of_another_name(self):
        member, = self.new_members("a")
        node = [os.path.join(os.path.dirname(ASPEN_ETCD), "aspen-node"), "--data-dir=a",
                *(f"--listen-{port}=127.0.0.1:0" for port in ("client", "peer", "http"))]
        member.run([*node, "--name=a"])
        member.wait_log("serving")
        member.kill()
        member.run([*node, "--name=b"])
        self.assertEqual(member.wait_exit(), 3)


if __name__ == "__main__":
    unittest.main()
