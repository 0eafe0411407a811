#!/usr/bin/env python3
"""The API reference has every name that <aspen/...> exports, and every public member of its types.

package_test.py checks that its snippets come from the examples, which are compiled.
"""
import pathlib
import re
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[3]
ACTORS = SOURCE / "node/actors"
PUBLIC = sorted((ACTORS / "include/aspen").glob("*.h"))
FOLDERS = {"actor": "runtime", "net": "*_[nc]*", "storage": "embedded"}
# Public in C++ only because the library's own classes use them.
INTERNAL = {
    "Durable": "host_on proxy_on entity_on", "Error": "owner",
    "FailureEvent": "action", "Missed": "over",
    "Effect": "token exempt_from_rate_limit rejected_by_full_mailbox",
    "Node": "internals deps hosting", "Pool": "on pre_start unfinished",
    "PoolOptions": "has_valid_rate interval", "Protocol": "size accepts index_of",
    "Ref": "any remote_actor target", "Registry": "take release",
    "Responder": "release asker slot slot_generation order",
    "Subscriber": "tell tell_missed address target", "ThreadSystem": "first_firing now"}


def code_of(*paths):
    text = "".join(path.read_text() for path in paths)
    return re.sub(r'"(?:\\.|[^"\n])*"|//.*', "", text.replace("// ---- the runtime's", "private:"))


def members(code, name):
    """Of the type's first definition, with those of its nested types."""
    alias = re.search(rf"using {name} = (\w+)", code)
    head = re.search(rf"(enum class|class|struct) (?:\[\[\w+\]\] )?"
                     rf"{alias[1] if alias else name}(?: final)?(?: :[^;{{]*)? {{", code)
    if not head:
        return set()
    found, statement, skipped, scopes = set(), "", 0, [head[1]]
    for letter in code[head.end():]:
        if skipped:
            skipped += (letter in "{(") - (letter in "})")
            continue
        statement += letter
        if re.search(r"(private|protected):$", statement):
            break
        nested = re.search(r"(enum class|struct|union)[\w :]*{$", statement)
        if letter in ";{}" or (letter == "," and scopes[-1] == "enum class"):
            declared = re.sub(r"template <[^\n]*|<[^=]*>|\[\[\w+\]\]|public:", " ", statement)
            word = re.search(r"(\w+)\s*[(={;,}]", declared)
            if word and not nested and not re.search(r"\b(using|operator|static_assert)", declared):
                found.add(word[1])
            statement = ""
        if nested:
            scopes.append(nested[1])
        elif letter in "{(":
            skipped = 1
        elif letter == "}" and scopes.pop() and not scopes:
            break
    return {each for each in found if each.islower()} - set(INTERNAL.get(name, "").split())


def quoted(text):
    spans = re.findall(r"`([^`\n]+)`", text)
    return set(re.findall(r"\w+", " ".join(spans)))


class ReferenceTest(unittest.TestCase):
    text = "".join(path.read_text() for path in sorted((SOURCE / "docs/actors").glob("api*.md")))
    sections = dict(re.findall(r"^## (.*)\n((?:(?!#).*\n)*)", text, re.M))

    def check(self, code, name, heading=None):
        own = "".join(body for title, body in self.sections.items()
                      if title == heading or name in quoted(title))
        with self.subTest(name):
            self.assertTrue(name in quoted(self.text), "the reference lacks this name")
            if name != "RefTo":
                self.assertEqual(members(code, name) - quoted(own), set())

    def test_finds_members(self):
        code = code_of(ACTORS / "remote/node_events.h", ACTORS / "runtime/context.h")
        self.assertLessEqual({"opened", "down", "text"}, members(code, "NodeEvent"))
        self.assertLessEqual({"now", "watch_group", "every"}, members(code, "Context"))
        self.assertNotIn("or_fail", members(code, "Context"))

    def test_exported_names(self):
        exported = re.findall(r"using (\w+)::(?:\w+::)?(\w+);",
                              code_of(*PUBLIC, ACTORS / "runtime/names.h"))
        self.assertGreater(len(exported), 90)
        for space, name in exported:
            self.check(code_of(*sorted(ACTORS.glob(FOLDERS.get(space, space) + "/*.h"))), name)

    def test_types_that_exported_names_lead_to(self):
        for path, heading in (("durable/admin.h", "Admin requests"),
                              ("store/store.h", "Store requests"), ("../base/error.h", None)):
            code = code_of(ACTORS / path)
            for name in re.findall(r"^(?:struct|enum class) (?:\[\S+ )?([A-Z]\w+)", code, re.M):
                self.check(code, name, heading)
        self.check(code_of(ACTORS / "remote/node.h"), "Node")
        entity = code_of(ACTORS / "durable/durable.h").replace("class Context<E>", "class Context")
        self.check(entity, "Context", "`Durable`, `EntityPostRef`")

    def test_headers(self):
        for header in PUBLIC:
            self.assertTrue(f"<aspen/{header.name}>" in self.text, header.name)
        for page in (SOURCE / "docs/actors").glob("*.md"):
            self.assertEqual(re.findall(r'#include ["<]node/.*', page.read_text()), [])


if __name__ == "__main__":
    unittest.main()
