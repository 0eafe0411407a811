#!/usr/bin/env python3
"""The rules of charts/aspen by promtool, what else an alert needs, and the dashboard's shape.

usage: rules_test.py      exit status: 0 passed, 1 failed, 77 promtool is missing
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import yaml

import queries

HERE = pathlib.Path(__file__).resolve().parent
RULES = queries.FILES / "rules.yaml"
RUNBOOKS = queries.FILES.parent / "runbooks.md"


def alerts():
    groups = yaml.safe_load(RULES.read_text())["groups"]
    return [rule for group in groups for rule in group["rules"] if "alert" in rule]


class Rules(unittest.TestCase):
    def promtool(self, *words, text=None):
        done = subprocess.run(["promtool", *words], capture_output=True, text=True, input=text,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_promtool_finds_nothing_wrong(self):
        self.promtool("check", "rules", RULES)

    def test_alerts_fire_when_they_should_and_not_before(self):
        with tempfile.TemporaryDirectory() as home:
            tests = pathlib.Path(home) / "rules_test.yaml"
            tests.write_text((HERE / "rules_test.yaml").read_text().replace("RULES", str(RULES)))
            self.promtool("test", "rules", tests)

    def test_every_alert_is_in_the_tests(self):
        text = (HERE / "rules_test.yaml").read_text()
        for alert in alerts():
            self.assertRegex(text, rf"{alert['alert']}\b")

    def test_every_alert_says_what_is_wrong_and_what_to_do(self):
        titles = {line[3:].strip().lower() for line in RUNBOOKS.read_text().splitlines()
                  if line.startswith("## ")}
        for alert in alerts():
            name = alert["alert"]
            self.assertIn(alert["labels"]["severity"], ("warning", "critical"), name)
            self.assertEqual(alert["annotations"].keys(),
                             {"summary", "description", "runbook_url"}, name)
            self.assertEqual(alert["annotations"]["runbook_url"], f"runbooks.md#{name.lower()}")
            self.assertIn(name.lower(), titles)
        self.assertEqual(titles, {alert["alert"].lower() for alert in alerts()})

    def test_what_the_operator_promises_is_well_named(self):
        page = (HERE / "operator_metrics.txt").read_text().replace("SCRAPES", "1")
        self.promtool("check", "metrics",
                      text="".join(line + "\n" for line in page.splitlines()
                                   if re.match(r"# (HELP|TYPE)|aspen", line)))

    def test_no_query_asks_the_operator_for_what_it_does_not_promise(self):
        promised = set(re.findall(r"^# TYPE (\w+)", (HERE / "operator_metrics.txt").read_text(),
                                  re.MULTILINE))
        for where, query in queries.all_queries():
            for name in re.findall(r"aspen_operator_\w+", query):
                self.assertIn(re.sub("_bucket$", "", name), promised, where)


class Dashboard(unittest.TestCase):
    dashboard = json.loads((queries.FILES / "dashboard.json").read_text())

    def test_panels_have_a_place_of_their_own(self):
        taken, numbers = set(), set()
        for panel in self.dashboard["panels"]:
            place = panel["gridPos"]
            cells = {(x, y) for x in range(place["x"], place["x"] + place["w"])
                     for y in range(place["y"], place["y"] + place["h"])}
            self.assertLessEqual(place["x"] + place["w"], 24, panel["title"])
            self.assertFalse(cells & taken, panel["title"])
            taken |= cells
            self.assertNotIn(panel["id"], numbers)
            numbers.add(panel["id"])

    def test_every_variable_is_declared_and_every_panel_has_a_unit(self):
        declared = {variable["name"] for variable in self.dashboard["templating"]["list"]}
        used = set(re.findall(r"\$\{?(\w+)", json.dumps(self.dashboard)))
        self.assertLessEqual({name for name in used if not name.startswith("__")}, declared)
        for panel in self.dashboard["panels"]:
            if panel["type"] != "row":
                self.assertTrue(panel["fieldConfig"]["defaults"]["unit"], panel["title"])
                self.assertTrue(all(target["legendFormat"] for target in panel["targets"]))

    def test_all_clusters_are_not_what_belongs_to_none(self):
        for variable in self.dashboard["templating"]["list"]:
            if variable.get("includeAll"):
                self.assertNotRegex("", f"^({variable['allValue']})$", variable["name"])

    def test_time_spent_in_a_second_is_no_duration(self):
        for panel in self.dashboard["panels"]:
            for target in panel.get("targets", []):
                if re.search(r"rate\(\w+_seconds_(sum|total)\b", target["expr"]):
                    self.assertNotEqual(panel["fieldConfig"]["defaults"]["unit"], "s",
                                        panel["title"])

    def test_it_fits_into_a_config_map(self):
        self.assertLess((queries.FILES / "dashboard.json").stat().st_size, 500_000)


if __name__ == "__main__":
    if not shutil.which("promtool"):
        print("skipped: there is no promtool (docker/install-packages test-all)")
        sys.exit(77)
    unittest.main()
