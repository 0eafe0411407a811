"""Which headers one run of the compiler can check, though each has to compile alone: those that see
the same as without the ones before them."""
import re

from .standard import is_standard

WORD = re.compile(r"[A-Za-z_]\w*")
MACRO = re.compile(r"#\s*define\s+(\w+)")
TYPE = re.compile(r"(?:template <.*> )?(?:class|struct|union|enum|enum class|using) "
                  r"(?:\[\[\w+\]\] )?(\w+)(?! *(?:<|::|\w))")
# The first name that parameters, a value or the end of the declaration follow.
OTHER = re.compile(r"(\w+) *[({=;\[]")
NOTHING = re.compile(r"[\s})/]|namespace\b|(?:public|protected|private):|$")
KEYWORDS = set("bool class const constexpr enum inline operator struct template using".split())


class Chain:
    def __init__(self):
        self.headers = []
        self.outside = set()
        self.reached = set()


def chained(headers, closure, files):
    """Lists of these headers. Each reaches the headers of libraries that those before it in its
    list reach, and uses no name that they alone declare."""
    outside = {path: reached_outside(closure(path), files) for path in headers}
    own = {path for header in headers for path in closure(header)}
    names = {path: declared(files[path].code) for path in own}
    found = []
    for path in sorted(headers, key=lambda path: (len(outside[path]), len(closure(path)), path)):
        used = set(WORD.findall(files[path].code))
        fitting = [chain for chain in found if chain.outside <= outside[path]
                   and not any(names[other] & used for other in chain.reached - closure(path))]
        if not fitting:
            fitting = [Chain()]
            found += fitting
        best = max(fitting, key=lambda chain: len(chain.outside))
        best.headers.append(path)
        best.outside = outside[path]
        best.reached |= closure(path)
    return [chain.headers for chain in found]


def reached_outside(reached, files):
    """The headers of libraries, and generated ones, that these include. The standard ones are left
    to standard.py."""
    return {name for path in reached for _, name in files[path].includes
            if name[1:-1] not in files and not is_standard(name)}


def declared(code):
    """The names that a header declares at the level of its namespaces, and rather some more. That,
    and nothing else, clang-format leaves at the beginning of a line."""
    found = set()
    for line in code.split("\n"):
        if line.startswith("#"):
            found.update(MACRO.findall(line))
        elif not NOTHING.match(line):
            name = None if "operator" in line else TYPE.match(line) or OTHER.search(line)
            # An operator or a specialisation is found by the types that it is for.
            found.update([name.group(1)] if name else WORD.findall(line))
    return found - KEYWORDS
