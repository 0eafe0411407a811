"""Which module may include which, directly or through other headers, from the #include lines."""
import collections
import posixpath

from . import source

# Library headers and where they may appear; tests may use what the module they mirror may.
ADAPTERS_ONLY = ("rocksdb/", "prometheus/", "cpprest/", "pplx/")
GRPC_ALSO = ("node/client", "node/cli", "node/replication",
             "tests/bench", "tests/operator/fleet", "tests/interop", "tests/e2e", "tests/support")
PRODUCT = ("node/", "operator/")
# The border of the actor library, which no line of layers.txt can open. The library sees only
# itself and what it shares with the server, and the shared modules see nothing of the library.
LIBRARY = "node/actors"
SHARED = ("node/base", "node/port", "node/crypto", "node/platform", "node/net/tcp", "node/net/tls",
          "node/net/quic")
BELOW_LIBRARY = SHARED + ("node/net", "node/storage")


def within(module, *folders):
    return any(module == folder or module.startswith(folder + "/") for folder in folders)


def crosses_border(module, wanted):
    if within(module, LIBRARY):
        return not within(wanted, LIBRARY, *SHARED)
    return within(module, *BELOW_LIBRARY) and within(wanted, LIBRARY)


def read_layers(path):
    layers, line_numbers = {}, {}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        line = line.split("#")[0].strip()
        if not line:
            continue
        if ":" not in line:
            raise SystemExit(f"tidy: {path}:{number}: expected 'module: allowed modules'")
        module, allowed = line.split(":", 1)
        layers[module.strip()] = allowed.split()
        line_numbers[module.strip()] = number
    return layers, line_numbers


class Layers:
    def __init__(self, path, files):
        self.layers, self.line_numbers = read_layers(path)
        self.includes = {f'"{file.path}"': file.includes for file in files if file.is_header}
        self.used = set()  # (name of a line, item)

    def check(self, file):
        module = source.module_of(file.path)
        for line, include in file.includes:
            finding = self.violation(module, include)
            if finding is None and file.path.startswith(PRODUCT):
                finding = self.indirect_violation(module, include)
            if finding is not None:
                yield line, *finding

    def indirect_violation(self, module, include):
        """The shortest chain from `include` to a header that `module` may not see. The search skips
        the module's own headers: they are checked themselves, so a chain is reported only once."""
        chains, seen = collections.deque([[include]]), {include}
        while chains:
            chain = chains.popleft()
            if chain[-1] not in self.includes or source.module_of(chain[-1][1:-1]) == module:
                continue
            for _, inner in self.includes[chain[-1]]:
                if inner in seen:
                    continue
                seen.add(inner)
                finding = self.violation(module, inner)
                if finding is not None:
                    shown = " -> ".join(each.strip('"') for each in chain + [inner])
                    return finding[0], f"{finding[1]}, but sees it through {shown}"
                chains.append(chain + [inner])
        return None

    def violation(self, module, include):
        """(rule, message), or None if `module` may include this."""
        target = include[1:-1]
        if include.startswith("<aspen/") and module.startswith(PRODUCT):
            if not within(module, LIBRARY):
                return "layer", f"{module} may not include {include}, which is for programs"
        if include[0] == "<":
            message = self.check_library(module, target)
            return message and ("library", message)
        if target.endswith(".grpc.pb.h") and not self.may_use(module, GRPC_ALSO):
            return "layer", f"{module} may not include gRPC's stubs ({target})"
        message = self.check_module(module, target)
        return message and ("layer", message)

    def check_library(self, module, target):
        if target.startswith(ADAPTERS_ONLY) and not self.may_use(module, ()):
            return f"<{target}> belongs in an adapter ({', '.join(source.ADAPTERS)})"
        if target.startswith(("grpcpp/", "grpc/")) and not self.may_use(module, GRPC_ALSO):
            return f"<{target}> belongs in an adapter, node/client or node/cli"
        if target.endswith(".pb.h"):
            return f"generated headers are quoted: \"{target}\""
        if target.startswith(("node/", "operator/", "tests/")):
            return f"own headers are quoted: \"{target}\""
        return None

    def may_use(self, module, also):
        if module == "tests/contract" or source.in_adapter(module) or module in also:
            return True
        return module.startswith("tests/") and source.mirrored(module) in also

    def check_module(self, module, target):
        generated = target.endswith(".pb.h")
        if not generated and not target.startswith(("node/", "operator/", "tests/")):
            return f"\"{target}\" does not start at the root of the checkout"
        wanted = "proto" if generated else source.module_of(target)
        if module in (wanted, "cmake"):
            return None
        if crosses_border(module, wanted):
            return f"{module} may never include {wanted} ({target}): see node/actors/README.md"
        allowed = self.allowed(module)
        if allowed is None:
            return f"tests/tidy/layers.txt does not know the module {module}"
        stem = posixpath.splitext(target)[0]
        for item in allowed:
            if wanted == item or wanted.startswith(item + "/") or stem == item:
                self.used.add((self.line_for(module), item))
                return None
        return f"{module} may not include {wanted} ({target})"

    def unused(self):
        """(line number, module, item) for what a product module is allowed but never sees."""
        return [(self.line_numbers[name], name, item)
                for name, items in self.layers.items() if name.startswith(PRODUCT)
                for item in items if (name, item) not in self.used]

    def allowed(self, module):
        """None if the module is not known."""
        listed = self.listed(module)
        if not module.startswith("tests/"):
            return listed
        # tests/X: the module, what it may include, what is listed for X besides, and the worlds,
        # suites and tools that tests share.
        mirrored = source.mirrored(module)
        inner = self.listed(mirrored)
        if inner is None:
            return listed
        return inner + (listed or []) + [mirrored, "tests/sim", "tests/contract", "tests/support"]

    def listed(self, module):
        return self.layers.get(self.line_for(module))

    def line_for(self, module):
        """The longest name in the table that the module begins with, or None."""
        name = module
        while name not in self.layers:
            if "/" not in name:
                return None
            name = name.rsplit("/", 1)[0]
        return name
