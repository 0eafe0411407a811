#!/usr/bin/env python3
"""The pod-permission policy covers each field that the CRDs mark, and no mark is forgotten."""
import pathlib
import re
import unittest

import yaml

FILES = pathlib.Path(__file__).resolve().parents[3] / "charts/aspen/files"
SUSPECT = re.compile(r"(?i)(image|secret|claim|serviceAccount|configMap|endpoint|url|address|host"
                     r"|bucket|env)(Name|Ref|KeyRef|From)?s?$|issuer$")
HARMLESS = {"auth.serviceAccounts"}  # a boolean


def fields(schema, path="", marked=False):
    for name, field in schema.get("items", schema).get("properties", {}).items():
        name, mark, _ = name.partition("!")
        yield path + name, marked or bool(mark)
        yield from fields(field, f"{path}{name}.", marked or bool(mark))


def spec_fields():
    """Paths, and whether they are marked. An AspenClient causes no pod."""
    for crd in ("aspenclusters", "aspenbackups"):
        text = (FILES / f"{crd}.yaml").read_text().replace(":  # pod-permission\n", "!:\n")
        schema = yaml.safe_load(text)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
        yield from fields(schema["properties"]["spec"])


def guarded():
    policy = next(yaml.safe_load_all((FILES / "pod-permission.yaml").read_text()))
    return next(yaml.safe_load(each["expression"]) for each in policy["spec"]["variables"]
                if each["name"] == "guarded")


class PodPermission(unittest.TestCase):
    def test_the_policy_covers_exactly_the_marked_fields(self):
        guards = guarded()
        used = {next((guard for guard in guards if f"{path}.".startswith(f"{guard}.")), path)
                for path, marked in spec_fields() if marked}
        self.assertEqual(used, set(guards))
        self.assertLessEqual(max(guard.count(".") for guard in guards), 1)

    def test_a_field_with_a_telling_name_is_marked(self):
        unmarked = {path for path, marked in spec_fields() if SUSPECT.search(path) and not marked}
        self.assertEqual(unmarked, HARMLESS)


if __name__ == "__main__":
    unittest.main()
