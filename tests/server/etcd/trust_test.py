#!/usr/bin/env python3
"""aspen-etcd and aspenctl trust the certificate chains that etcd trusts."""
import contextlib
import os
import pathlib
import ssl
import unittest

from members import ASPEN_ETCD, MembersTest, start_cluster, wait_until
from conversion import ASPENCTL, ETCD, run
from certificates import openssl
from security_test import admits, asks, connect, issue, revoke
from switch_test import aspenctl
from verdict import skip_without

AUTHORITY = "basicConstraints=critical,CA:TRUE"
LEAF = "basicConstraints=CA:FALSE\nsubjectAltName=IP:127.0.0.1"
# name, issuer, extensions, days
CERTIFICATES = [("middle", "ca", AUTHORITY, 9), ("issuing", "middle", AUTHORITY, 9),
                ("sibling", "ca", AUTHORITY, 9), ("lapsed", "ca", AUTHORITY, -1),
                ("leaf", "issuing", LEAF, 9), ("cousin", "sibling", LEAF, 9),
                ("direct", "ca", LEAF, 9), ("orphan", "lapsed", LEAF, 9),
                ("expired", "issuing", LEAF, -1), ("forged", "leaf", LEAF, 9),
                ("any", "issuing", LEAF + "\nextendedKeyUsage=anyExtendedKeyUsage", 9),
                ("cipher", "issuing", LEAF + "\nkeyUsage=keyEncipherment", 9),
                ("signer", "ca", "keyUsage=keyCertSign", 9), ("signed", "signer", LEAF, 9),
                ("web", "ca", AUTHORITY + "\nextendedKeyUsage=serverAuth", 9),
                ("barred", "web", LEAF + "\nextendedKeyUsage=anyExtendedKeyUsage", 9),
                ("server", "issuing", LEAF + "\nextendedKeyUsage=serverAuth", 9)]
CHAINS = ["leaf", "leaf issuing", "leaf issuing middle ca", "cousin sibling ca", "direct",
          "orphan lapsed", "expired issuing middle", "forged leaf issuing", "server issuing middle",
          "orphan renewed", "any issuing middle", "cipher issuing middle", "barred web",
          "signed", "signed signer", "signed signer ca"]


def validity(days):
    """OpenSSL 3.4 and later reject negative days, and accept dates."""
    if days < 0 and b"not_after" in openssl("list", "-options", "x509"):
        return ["-not_before", "20200101000000Z", "-not_after", "20200102000000Z"]
    return ["-days", str(days)]


def bundle(names):
    path = pathlib.Path(names.replace(" ", "-") + ".pem").absolute()
    if not path.exists():  # a server may be reading it
        path.write_text("".join(pathlib.Path(f"{name}.crt").read_text() for name in names.split()))
    return str(path)


def presenting(chain):
    context = ssl.create_default_context(cafile="ca.crt")
    context.verify_flags = ssl.VERIFY_DEFAULT
    context.load_cert_chain(bundle(chain), chain.split()[0] + ".key")
    return context


class Trust(MembersTest):
    def setUp(self):
        super().setUp()
        self.enterContext(contextlib.chdir(self.folder))
        issue("ca")
        for name, issuer, extensions, days in CERTIFICATES:
            pathlib.Path("extensions").write_text(extensions)
            request = openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                              "-nodes", "-subj", f"/CN={name}", "-keyout", f"{name}.key")
            sign = ["x509", "-req", "-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key",
                    "-extfile", "extensions"]
            openssl(*sign, *validity(days), "-out", f"{name}.crt", data=request)
            if name == "lapsed":
                openssl(*sign, "-days", "9", "-out", "renewed.crt", data=request)

    def serve(self, trusted, *flags, program=ASPEN_ETCD, own="leaf issuing middle"):
        member, = self.new_members(os.path.basename(program))
        member.client_url = member.client_url.replace("http", "https")
        member.start_ready("--cert-file", bundle(own), "--key-file", own.split()[0] + ".key",
                           "--client-cert-auth", "--trusted-ca-file", bundle(trusted), *flags,
                           program=program)
        return member

    def admitted(self, trusted, program):
        member = self.serve(trusted, program=program)
        chains = []
        for chain in CHAINS:
            with contextlib.suppress(OSError), connect(member, presenting(chain)) as connection:
                connection.request("GET", "/version")
                connection.getresponse().read()
                chains.append(chain)
        member.kill()
        return chains

    def test_clients_are_admitted_as_by_etcd(self):
        for trusted in ("ca", "middle", "issuing", "leaf", "sibling lapsed signer",
                        "ca issuing lapsed signer"):
            with self.subTest(trusted):
                expected = self.admitted(trusted, ETCD)
                self.assertTrue(expected)
                self.assertEqual(self.admitted(trusted, ASPEN_ETCD), expected)

    def test_a_refusal_names_its_reason(self):
        member = self.serve("issuing signer")
        for chain, reason in (("direct", "is not signed by"), ("expired", "has expired"),
                              ("server", "does not allow clientAuth"), ("signed", "CA:TRUE")):
            self.assertNotIn(reason, member.log())
            self.assertFalse(admits(member, presenting(chain)))
            member.wait_log(reason)
        run(ASPENCTL, "--endpoints", member.client_url, "--cacert", "issuing.crt",
            "--cert", "leaf.crt", "--key", "leaf.key", "put", "k", "v")

    def test_aspenctl_names_its_reason(self):
        member = self.serve("ca", own="expired issuing middle", program=ETCD)
        for trusted, reason in (("sibling", "certificate is not signed by a CA in --cacert"),
                                ("issuing", "certificate, or its CA, has expired")):
            self.assertIn(reason, aspenctl(member, "--cacert", bundle(trusted), "get", "k"))

    def test_aspenctl_refuses_an_issuer_that_is_no_ca(self):
        member = self.serve("ca", own="signed", program=ETCD)
        for trusted in ("signer", "signer sibling"):
            self.assertIn("CA:TRUE", aspenctl(member, "--cacert", bundle(trusted), "--cert",
                                              "direct.crt", "--key", "direct.key", "get", "k"))

    def test_the_cas_above_an_anchor_are_presented_and_can_be_revoked(self):
        revoke("revoked.pem", "middle")
        member = self.serve("ca middle issuing", "--client-crl-file", "revoked.pem", own="leaf")
        self.assertTrue(admits(member, presenting("direct")))
        self.assertFalse(admits(member, presenting("leaf")))

    def test_revoking_a_ca_above_the_anchor_closes_open_connections(self):
        for trusted, chain in (("ca middle issuing", "leaf"),
                               ("ca issuing", "leaf issuing middle")):
            revoke("revoked.pem", "sibling")
            member = self.serve(trusted, "--client-crl-file", "revoked.pem")
            with (connect(member, presenting("direct")) as valid,
                  connect(member, presenting(chain)) as revoked):
                self.assertTrue(asks(valid) and asks(revoked))
                kept = valid.sock
                revoke("revoked.pem", "middle")
                wait_until(lambda: not asks(revoked), "the open connection is closed")
                self.assertTrue(asks(valid))
                self.assertIs(valid.sock, kept)
            self.assertFalse(admits(member, presenting(chain)))
            member.kill()

    def test_peers_trust_an_intermediate_ca(self):
        for transport in ("tcp", "quic"):
            members = self.new_members(f"{transport}1", f"{transport}2")
            for member in members:
                member.peer_url = member.peer_url.replace("http", "https")
            start_cluster(members, "--peer-cert-file", "leaf.crt", "--peer-key-file", "leaf.key",
                          "--peer-trusted-ca-file", "issuing.crt", ASPEN_PEER_TRANSPORT=transport)
            members[0].put("k", "v")
            self.assertEqual(members[1].get("k"), "v")


if __name__ == "__main__":
    skip_without(not ETCD and "etcd")
    unittest.main()
