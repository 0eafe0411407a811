"""Importing this makes tests/support and the folders of tests/interop importable.

Folders link to this file, so that their scripts also run by hand."""
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(1, str(TESTS / "support"))
sys.path += sorted(str(link.parent) for link in TESTS.glob("interop/*/search_path.py"))
