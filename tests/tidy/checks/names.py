"""The names that a header declares and those that it uses, as far as its text tells: where in
doubt, rather more."""
import re

WORD = re.compile(r"[A-Za-z_]\w*")
TYPE_WORD = re.compile(r"\b[A-Z]\w+")
MACRO = re.compile(r"^#\s*define\s+(\w+)", re.M)
NAMESPACE = re.compile(r"^(?:inline )?namespace ([\w:]+) \{", re.M)
# What makes the names of another namespace look like its own.
BORROWS = re.compile(r"\busing namespace (?!std::)|\bnamespace \w+ =")
MEMBER = re.compile(r"(?:(?<!\.)\.|(?<! )->)\w+")
QUALIFIED = re.compile(r"\b(\w+)::(?=(\w+))")
UNQUALIFIED = re.compile(r"(?<!\w::)\b[A-Za-z_]\w*")
CALLED = re.compile(r"(?<!\w::)\b(\w+)(?:<[^;()]*>)?\(")

TEMPLATE_HEAD = re.compile(r"template <.*>$|requires\b")
TYPE = re.compile(r"(?:template <.*> )?(?:class|struct|union|enum|enum class|using) "
                  r"(?:\[\[\w+\]\] )?(\w+)(?: final)?(?! *(?:<|::|\w))")
SPECIAL = re.compile(r"\boperator\b|^(?:template <.*> )?(?:class|struct) [\w:]+<")
# The first name that parameters, a value or the end of the declaration follow.
OTHER = re.compile(r"(\w+) *[({=;\[]")
NOTHING = re.compile(r"[\s})/#]|namespace\b|(?:public|protected|private):|$")
KEYWORDS = set("bool class const constexpr enum inline operator struct template using".split())


class Names:
    def __init__(self, code):
        opened = NAMESPACE.findall(code)
        outer = [name for name in opened if name.split("::")[0] == "aspen"]
        # Those that it opens, each by its last word, and those around them.
        self.namespaces = {name.split("::")[-1] for name in opened}
        self.within = {word for name in opened for word in name.split("::")}
        self.is_global = not outer
        self.borrows = bool(BORROWS.search(code))
        self.macros = set(MACRO.findall(code))
        self.declared, self.specialised = declared(code)
        self.words = set(WORD.findall(code))
        free = MEMBER.sub("", code)
        self.qualified = set(QUALIFIED.findall(free))
        self.unqualified = set(UNQUALIFIED.findall(free))
        self.called = set(CALLED.findall(free))

    def may_use(self, other, reached):
        """Whether it may mean something that `other` declares. `reached`: the namespaces of what it
        includes, in which a call finds functions by its arguments."""
        if self.words & (other.macros | other.specialised):
            return True
        if self.borrows or other.is_global:
            return bool(self.words & other.declared)
        meant = {name for space, name in self.qualified if space in other.namespaces}
        if other.namespaces & self.within:
            meant |= self.unqualified
        elif other.namespaces & reached:
            meant |= self.called
        return bool(meant & other.declared)


def declared(code):
    """The names at the level of its namespaces: that, and nothing else, clang-format leaves at the
    beginning of a line. And the types that its operators and specialisations are found by."""
    names, types = set(), set()
    for line in code.split("\n"):
        if NOTHING.match(line) or TEMPLATE_HEAD.match(line):
            continue
        if SPECIAL.search(line):
            types.update(TYPE_WORD.findall(line))
            continue
        name = TYPE.match(line) or OTHER.search(line)
        names.update([name.group(1)] if name else WORD.findall(line))
    return names - KEYWORDS, types
