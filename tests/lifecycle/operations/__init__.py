"""Importing this package fills plan.REGISTRY."""
from . import access, backups, etcd, members, prefixes, releases, storage  # noqa: F401
