#!/usr/bin/env python3
"""The health checks of files/argocd-health.yaml, run by Lua 5.1 without the standard libraries, as
Argo CD runs them. Exit status 77: there is no lua5.1."""
import json
import pathlib
import shutil
import subprocess
import sys
import unittest

import yaml

FILE = pathlib.Path(__file__).resolve().parents[2] / "charts/aspen/files/argocd-health.yaml"
CHECKS = yaml.safe_load(FILE.read_text())["data"]


def lua(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key} = {lua(each)}" for key, each in value.items()) + "}"
    if isinstance(value, list):
        return "{" + ", ".join(map(lua, value)) + "}"
    return json.dumps(value)


def health(kind, status):
    resource = {"metadata": {"generation": 2}, **({"status": status} if status else {})}
    program = f"""
        local function check() {CHECKS["resource.customizations.health.aspen.io_" + kind]} end
        local result = setfenv(check, {{obj = {lua(resource)}, ipairs = ipairs}})()
        io.write(result.status, ": ", result.message or "")"""
    return subprocess.run(["lua5.1", "-"], input=program, text=True, stdout=subprocess.PIPE,
                          check=True).stdout


def cluster(*true, generation=2):
    conditions = [{"type": name, "status": str(name in true), "message": name}
                  for name in ("Ready", "Progressing", "Degraded", "Paused", "Hibernated",
                               "Resizing")]
    return health("AspenCluster", {"observedGeneration": generation, "conditions": conditions})


class Health(unittest.TestCase):
    def test_a_cluster_progresses_until_its_generation_is_ready(self):
        self.assertRegex(health("AspenCluster", None), "^Progressing")
        self.assertRegex(cluster("Ready", generation=1), "^Progressing")
        self.assertEqual(cluster("Progressing"), "Progressing: Ready")
        self.assertEqual(cluster("Ready", "Resizing"), "Progressing: Resizing")
        self.assertEqual(cluster("Ready"), "Healthy: Ready")
        self.assertEqual(cluster("Ready", "Progressing"), "Healthy: Ready", "a CA rotation")

    def test_degraded_paused_and_hibernated(self):
        self.assertEqual(cluster("Ready", "Resizing", "Degraded"), "Degraded: Degraded")
        self.assertEqual(cluster("Ready", "Paused"), "Suspended: Paused")
        self.assertEqual(cluster("Hibernated"), "Healthy: Hibernated")

    def test_a_client_is_healthy_with_its_secret(self):
        self.assertEqual(health("AspenClient", None), "Progressing: ")
        self.assertEqual(health("AspenClient", {"ready": False, "message": "no CA"}),
                         "Progressing: no CA")
        self.assertEqual(health("AspenClient", {"ready": True}), "Healthy: ")


if __name__ == "__main__":
    if not shutil.which("lua5.1"):
        print("skipped: there is no lua5.1 on PATH")
        sys.exit(77)
    unittest.main()
