#!/usr/bin/env python3
"""The manual builds as a site whose links resolve, and whose search index has every page."""
import html.parser
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.ids, self.links, self.loaded = set(), [], []
        self.feed(path.read_text())

    def handle_starttag(self, tag, attributes):
        attributes = dict(attributes)
        self.ids.add(attributes.get("id"))
        if address := attributes.get("href") or attributes.get("src"):
            (self.links if tag == "a" else self.loaded).append(address)


class Site(unittest.TestCase):
    maxDiff = None

    def build(self, source_url):
        site = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        subprocess.run(["mkdocs", "build", "--site-dir", site], cwd=ROOT, check=True,
                       env={**os.environ, "ASPEN_SOURCE_URL": source_url,
                            "PYTHONDONTWRITEBYTECODE": "1"})
        return site

    def test_links_and_search(self):
        site = self.build("")
        pages = {path: Page(path) for path in site.rglob("index.html")}
        self.assertEqual(len(pages), len(list((ROOT / "docs").rglob("*.md"))))

        def resolves(path, address):
            name, _, anchor = urllib.parse.unquote(address).partition("#")
            target = (path.parent / name).resolve()
            if target.is_dir():
                target /= "index.html"
            return target.exists() and (not anchor or anchor in pages[target].ids)
        self.assertEqual([f"{path.relative_to(site)}: {address}" for path, page in pages.items()
                          for address in page.loaded + [a for a in page.links if ":" not in a]
                          if not resolves(path, address)], [])

        index = json.loads((site / "search/search_index.json").read_text())["docs"]
        self.assertEqual({site / entry["location"].partition("#")[0] / "index.html"
                          for entry in index}, set(pages))
        self.assertEqual([path for path in pages if "```" in path.read_text()], [])

    def test_links_to_source_files(self):
        page = Page(self.build("https://git.example/main/") / "guarantees/index.html")
        self.assertIn("https://git.example/main/tests/lifecycle/README.md", page.links)


if __name__ == "__main__":
    if shutil.which("mkdocs") is None:
        print("skipped: there is no mkdocs")
        sys.exit(77)
    unittest.main()
