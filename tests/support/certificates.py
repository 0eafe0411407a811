"""What a test needs for TLS, made when it runs: an authority, and a certificate of it that servers
and clients at one IP address can show each other.
"""
import os
import subprocess

FOR_BOTH = ("basicConstraints=critical,CA:FALSE", "extendedKeyUsage=serverAuth,clientAuth")


class Certificates:
    """The paths of PEM files in `folder`: `ca`, `cert` and `key`."""

    def __init__(self, folder, address="127.0.0.1"):
        os.makedirs(folder, exist_ok=True)
        self.folder = folder
        self.ca, self.cert, self.key = (os.path.join(folder, name)
                                        for name in ("ca.crt", "tls.crt", "tls.key"))
        ca_key = os.path.join(folder, "ca.key")
        self._make(self.ca, ca_key, "/CN=an authority")
        extensions = [word for each in (*FOR_BOTH, f"subjectAltName=IP:{address}")
                      for word in ("-addext", each)]
        self._make(self.cert, self.key, "/CN=a test", "-CA", self.ca, "-CAkey", ca_key, *extensions)

    @staticmethod
    def _make(cert, key, subject, *more):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", subject,
                        "-keyout", key, "-out", cert, *more], check=True, capture_output=True)
