"""Importing this package fills plan.REGISTRY."""
from . import access, backups, etcd, members, releases, storage  # noqa: F401
