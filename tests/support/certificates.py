"""What a test needs for TLS, made when it runs: an authority, and a certificate of it that servers
and clients at one IP address can show each other. Also the parts of a signed token.
"""
import base64
import json
import os
import subprocess

FOR_BOTH = ("basicConstraints=critical,CA:FALSE", "extendedKeyUsage=serverAuth,clientAuth")


def openssl(*words, data=None):
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True).stdout


def url_base64(data):
    """A part of a JWT: bytes as they are, all else as JSON."""
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def raw_signature(der):
    """An ES256 signature as a JWT has it: two numbers of 32 bytes."""
    parts = der[4:4 + der[3]], der[6 + der[3]:]
    return b"".join(int.from_bytes(part, "big").to_bytes(32, "big") for part in parts)


class Certificates:
    """The paths of PEM files in `folder`: `ca`, `cert` and `key`."""

    def __init__(self, folder, address="127.0.0.1"):
        os.makedirs(folder, exist_ok=True)
        self.folder = folder
        self.ca, self.cert, self.key = (os.path.join(folder, name)
                                        for name in ("ca.crt", "tls.crt", "tls.key"))
        ca_key = os.path.join(folder, "ca.key")
        self._make(self.ca, ca_key, "/CN=an authority",
                   "-addext", "keyUsage=critical,keyCertSign,cRLSign")
        extensions = [word for each in (*FOR_BOTH, f"subjectAltName=IP:{address},DNS:aspen.test")
                      for word in ("-addext", each)]
        self._make(self.cert, self.key, "/CN=a test", "-CA", self.ca, "-CAkey", ca_key, *extensions)

    @staticmethod
    def _make(cert, key, subject, *more):
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                "-days", "2", "-subj", subject, "-keyout", key, "-out", cert, *more)
