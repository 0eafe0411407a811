#!/usr/bin/env python3
"""The manual's links resolve, and its headings have the terms that people search for."""
import re
import sys
import unittest

sys.dont_write_bytecode = True
from checks import commands, source  # noqa: E402

ROOT = commands.SOURCE
FILES = list(source.walk(ROOT))
PAGES = {path: re.sub(r"^ *```.*?^ *```", "", path.read_text(), flags=re.M | re.S)
         for path in FILES if path.suffix == ".md"}
SEARCHED = {
    "point-in-time recovery": "data-protection/point-in-time-recovery.md",
    "disaster recovery": "data-protection/disaster-recovery.md",
    "quorum loss": "data-protection/disaster-recovery.md",
    "rolling upgrade": "operations/upgrade.md",
    "fencing token": "usage/locks.md",
    "migrate": "etcd/migration.md",
    "troubleshooting": "operations/troubleshooting.md",
}


def headings(page):
    return re.findall(r"^#+ (.*)", PAGES[page].lower(), re.M)


def anchors(page):
    """As GitHub derives them."""
    seen = []
    for heading in headings(page):
        anchor = re.sub(r"[^\w\- ]", "", heading).replace(" ", "-")
        yield f"{anchor}-{seen.count(anchor)}" if anchor in seen else anchor
        seen.append(anchor)


def resolves(folder, link):
    name, _, anchor = link.partition("#")
    target = (folder / name).resolve()
    return target.exists() and (not anchor or target in PAGES and anchor in anchors(target))


def links(page):
    text = re.sub(r"`[^`\n]*`", "", PAGES[page])
    found = re.findall(r"\]\(([^)\s]+)[) ]", text) + re.findall(r"^\[.+\]: (\S+)$", text, re.M)
    return [page.name + link if link.startswith("#") else link
            for link in found if not re.match(r"[a-z]+:", link)]


class Manual(unittest.TestCase):
    maxDiff = None

    def test_links_resolve(self):
        self.assertEqual([f"{page.relative_to(ROOT)}: {link}" for page in PAGES
                          for link in links(page) if not resolves(page.parent, link)], [])

    def test_pages_named_in_messages_and_comments_exist(self):
        texts = [path for path in FILES if path.suffix in (".cc", ".h", ".yaml", ".txt", ".md")]
        self.assertEqual([f"{path.relative_to(ROOT)}: {link}" for path in texts
                          for link in re.findall(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?",
                                                 path.read_text(errors="replace"))
                          if not resolves(ROOT, link)], [])

    def test_every_page_is_in_an_index(self):
        indexed = {(index.parent / link.partition("#")[0]).resolve()
                   for index in (ROOT / "docs/README.md", ROOT / "docs/actors/README.md")
                   for link in links(index)}
        self.assertEqual(set((ROOT / "docs").rglob("*.md")) - indexed, {ROOT / "docs/README.md"})

    def test_standard_terms_are_headings(self):
        for term, page in SEARCHED.items():
            self.assertIn(term, "\n".join(headings(ROOT / "docs" / page)), page)


if __name__ == "__main__":
    unittest.main()
