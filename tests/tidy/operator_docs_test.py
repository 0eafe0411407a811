#!/usr/bin/env python3
"""docs/kubernetes/status.md lists exactly the names that the operator shows to users.

The operator has no table of these names, so they are read from the statements that set them. If a
change of the sources defeats a pattern below, a minimum count or the test for unclassified names
fails: extend the pattern.
"""
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = "docs/kubernetes/status.md"
STRING = r'"(?:\\.|[^"\\\n])*"' + r"|'(?:\\.|[^'\\\n])'"
NAME = r'"([A-Z][A-Za-z]+)"'


def sources(*patterns):
    """The text of each file, without comments."""
    return [re.sub(f"({STRING})|//.*", lambda found: found[1] or "", path.read_text())
            for pattern in patterns for path in sorted((ROOT / "operator").glob(pattern))]


def source(*patterns):
    return "\n".join(sources(*patterns))


PLAN = source("plan/*.cc", "plan/*.h")
CONTROL = source("control/*.cc", "control/*.h")
STATUS = source("plan/status.cc")
METRICS = source("control/pass_metrics.cc")
CONSTANTS = dict(re.findall(r"constexpr const char\* (\w+) = " + NAME, PLAN + CONTROL))


def names(expressions):
    """The names that the expressions can yield: literals and constants, unless only tested."""
    text = re.sub(r'([=!]= |\.is\()"\w*"', "", " ".join(expressions))
    words = re.findall(r"\w+", re.sub(STRING, "", text))
    return set(re.findall(NAME, text)) | {CONSTANTS[word] for word in words if word in CONSTANTS}


def calls(function, text):
    """The arguments of each call."""
    for call in re.finditer(rf"\b{function}\(", text):
        arguments, depth = [""], 0
        for token in re.finditer(f"{STRING}|.", text[call.end():], re.S):
            depth += (token[0] in "({") - (token[0] in ")}")
            if depth < 0:
                break
            if depth == 0 and token[0] == ",":
                arguments.append("")
            else:
                arguments[-1] += token[0]
        yield [argument.strip() for argument in arguments]


def passed(function, position, text=PLAN):
    return names(arguments[position] for arguments in calls(function, text))


def assigned(target, text=PLAN):
    # A designated initializer ends at the next designator.
    return names(re.findall(rf"{target} =\s([^;]*?)(?:;|,\s+\.\w+ =)", text))


def between(start, end, text):
    found = re.findall(f"{re.escape(start)}(.*?){re.escape(end)}", text, re.S)
    if not found:
        raise AssertionError(f"the operator's sources no longer contain {start!r}")
    return found


def returned(function, text):
    body = " ".join(between(f"std::string {function}(", "\n}", text))
    return names(re.findall(r"return ([^;]*);", body))


def reasons():
    """By condition type. Ready and Progressing also repeat operations and reasons of Degraded."""
    found = {}
    for condition, _, reason, _ in calls(r"conditions\.set", STATUS):
        loop = between("const type : {", "}", STATUS) if condition == "type" else []
        for name in names([condition, *loop]):
            found.setdefault(name, set()).update(names([reason]))
    for condition in ("Progressing", "Resizing"):
        found[condition] |= returned("volume_reason", STATUS)
    found["Ready"] |= assigned(r"\breason", STATUS)
    found["Available"] |= set(re.findall(r"decision\.operation == " + NAME,
                                         " ".join(between("bool asked =", ";", STATUS))))
    found["AuthEnforced"] |= passed("with", 1, source("plan/enforcement.cc"))
    found["Degraded"] |= (assigned(r"\.trouble") | passed("stop", 0)
                          | returned("obstacle", STATUS) | returned("first_obstacle", STATUS))
    for condition, _, reason in calls("set", source("control/status_writer.cc")):
        found[names([condition]).pop()] |= names([reason])
    return found


def operations():
    return assigned(r"\.operation") | passed("under_way", 0)


def steps():
    return (assigned(r"\.stage") | passed("under_way", 1) | passed("replacing", 1)
            | passed("recovery", 1) | passed("rolling", 0) | passed("falling_asleep", 0))


def actions():
    return names(between("struct Named {", "\n};", PLAN)) - {"Nothing"}


def roles():
    return assigned(r"out\.role", STATUS)


def events(method, kind):
    """The reasons of the Events of one type, except for failed actions and reasons of Degraded."""
    found = names(re.findall(rf"\{{EventType::{kind},([^,]*),", CONTROL))
    for body in between("Event event;", "events.record(", CONTROL):
        for branch in body.split("} else"):
            if ("EventType::warning" in branch) == (kind == "warning"):
                found |= assigned(r"event\.reason", branch)
    # These two repeat a condition, and the operator compares it with the names first.
    repeated = {"condition.type": r"\(yes && \((.*)\) \{", "condition.reason": r"!yes && (.*);"}
    for reason, *_ in calls(rf"events_?\.{method}", CONTROL):
        if reason in repeated:
            guard = " ".join(re.findall(repeated[reason], source("control/status_writer.cc")))
            found |= set(re.findall(NAME, guard))
        elif reason != 'name + "Failed"':
            if not names([reason]):
                raise AssertionError(f"cannot tell the reason of the Event {reason}")
            found |= names([reason])
    return found


def labels(array):
    body = " ".join(between(f" {array}[] = {{", "};", METRICS))
    return set(re.findall(r'"(\w+)"', body)) | set(re.findall(r"\bother\b", body))


def phases(enum, file):
    return set(re.findall(rf"\{{{enum}::\w+, {NAME}\}}", source(file)))


def listed(heading, column=0):
    """The names in one column of the table under a heading, with repetitions."""
    text = (ROOT / PAGE).read_text()
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", text, re.M | re.S)
    if not section:
        raise AssertionError(f"{PAGE} has no heading {heading!r}")
    return [name for row in re.findall(r"^\|(.*)\|$", section[1], re.M)
            for name in re.findall(r"`(\w+)`", row.split("|")[column])]


class StatusPage(unittest.TestCase):
    def check(self, heading, found, at_least, column=0):
        self.assertGreaterEqual(len(found), at_least,
                                f"{heading}: implausibly few names in operator/: {sorted(found)}")
        page = listed(heading, column)
        problems = ([f"{name} is missing" for name in sorted(found - set(page))]
                    + [f"{name} is not in operator/" for name in sorted(set(page) - found)]
                    + [f"{name} is listed twice" for name in sorted(found) if page.count(name) > 1])
        if problems:
            self.fail(f"{PAGE}, {heading}: {'; '.join(problems)}")

    def test_condition_types(self):
        self.check("Conditions", set(reasons()), at_least=8)

    def test_reasons(self):
        minimum = {"Degraded": 25, "Available": 4, "Ready": 3, "Progressing": 3, "AuthEnforced": 3}
        for condition, found in reasons().items():
            with self.subTest(condition):
                self.check(condition, found, at_least=minimum.get(condition, 1))

    def test_operations(self):
        self.check("Operations", operations(), at_least=7)

    def test_steps(self):
        self.check("Steps", steps(), at_least=25)

    def test_actions(self):
        self.check("Actions", actions(), at_least=8)

    def test_events_of_failed_actions(self):
        self.assertTrue('warn(name + "Failed"' in CONTROL, "failed actions have other Events now")
        fallible = actions() - {"ChooseClusterId"}  # it takes effect with the status itself
        self.check("Actions", {name + "Failed" for name in fallible}, at_least=7, column=2)

    def test_events(self):
        self.check("Normal Events", events("tell", "normal"), at_least=18)
        self.check("Warning Events", events("warn", "warning"), at_least=6)

    def test_member_roles(self):
        self.check("Member roles", roles(), at_least=3)

    def test_phases(self):
        self.check("Migration phases", phases("TakeoverPhase", "api/takeover.cc"), at_least=5)
        self.check("Backup phases", phases("BackupPhase", "api/backup.cc"), at_least=3)

    def test_metric_labels(self):
        self.check("Label type", labels("operation_types"), at_least=6)
        self.check("Label gate", labels("gates"), at_least=12)
        self.check("Label result", labels("results"), at_least=3)

    def test_no_name_in_the_planner_is_unclassified(self):
        """Catches a name that reaches the status in a way that no pattern above knows."""
        deciding = [text for text in sources("plan/*.cc") if re.search(r"\bDecision\b", text)]
        self.assertGreaterEqual(len(deciding), 10)
        of_kubernetes = {"CrashLoopBackOff", "Failed", "Image", "OnFailure", "Unschedulable"}
        conditions = reasons()
        known = set(conditions).union(*conditions.values(), operations(), steps(), actions(),
                                      roles(), of_kubernetes, {"Nothing"})
        self.assertEqual(set(re.findall(NAME, "\n".join(deciding))) - known, set())


if __name__ == "__main__":
    unittest.main()
