"""Importing this package fills plan.REGISTRY."""
from . import access, backups, etcd, full_cluster, members, prefixes, releases  # noqa: F401
from . import standbys, storage  # noqa: F401
