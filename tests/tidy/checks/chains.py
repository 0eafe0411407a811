"""Which headers one run of the compiler can check, though each has to compile alone: those that see
the same as without the ones before them."""
from .names import Names
from .standard import is_standard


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
    names = {path: Names(files[path].code) for path in own}
    found = []
    for path in sorted(headers, key=lambda path: (len(outside[path]), len(closure(path)), path)):
        spaces = {space for reached in closure(path) for space in names[reached].namespaces}
        fitting = [chain for chain in found if chain.outside <= outside[path]
                   and not any(names[path].may_use(names[other], spaces)
                               for other in chain.reached - closure(path))]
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
