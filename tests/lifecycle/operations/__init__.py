"""Importing this package fills plan.REGISTRY."""
from . import access, backups, etcd, members, prefixes, releases, standbys, storage  # noqa: F401
