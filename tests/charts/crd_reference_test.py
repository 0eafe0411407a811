#!/usr/bin/env python3
"""docs/kubernetes/crd-reference.md is what charts/crd-reference makes of the CRDs."""
import pathlib
import subprocess
import sys
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]


class Reference(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.page = subprocess.run([sys.executable, SOURCE / "charts/crd-reference"], check=True,
                                  stdout=subprocess.PIPE, text=True).stdout

    def row(self, path):
        """Type, default and constraints of the first field with this path."""
        line = next(line for line in self.page.splitlines() if line.startswith(f"| `{path}` |"))
        return [cell.strip() for cell in line.split("|")[2:5]]

    def test_the_page_is_up_to_date(self):
        self.assertTrue(self.page == (SOURCE / "docs/kubernetes/crd-reference.md").read_text(),
                        "docs/kubernetes/crd-reference.md is out of date; regenerate it with: "
                        "charts/crd-reference > docs/kubernetes/crd-reference.md")

    def test_a_row_has_type_default_and_constraints(self):
        self.assertEqual(self.row("spec.replicas"), ["integer", "`3`", "1 to 64"])
        self.assertEqual(self.row("spec.tls.mode"),
                         ["string", "`Managed`", "**immutable**; one of `Managed`, `Disabled`"])
        self.assertEqual(self.row("spec.placement.tolerations"),
                         ["list of objects", "", "at most 16 items"])
        self.assertEqual(self.row("status.conditions[].lastTransitionTime"),
                         ["timestamp", "", "**required**"])

    def test_a_rule_of_the_parent_makes_a_field_and_all_below_it_immutable(self):
        for path in ("spec.storage.log.className", "spec.storage.log.size", "spec.to.s3.bucket",
                     "spec.secretName"):
            self.assertIn("immutable", self.row(path)[2], path)
        for path in ("spec.storage", "spec.storage.size", "spec.clusterNamespace"):
            self.assertNotIn("immutable", self.row(path)[2], path)


if __name__ == "__main__":
    unittest.main()
