"""Rules about where things are and who may see whom: the table of docs/dev/architecture.md."""
import posixpath
import re

from rules_proto import GOLDEN
from source_text import blank
from tree import Violation

TOP_LEVEL = {"CMakeLists.txt", "README.md", "events", "actors", "netmesh", "runtime", "tools", "tests", "docs"}
BANNED_NAME_WORDS = ("helper", "util", "utils", "misc", "common")

BASE = ["events/base"]
WIRE = BASE + ["events/proto"]
DOMAIN = WIRE + ["events/domain", "events/domain/spec"]
STORE = ["events/store", "events/store/archive", "events/store/lmdb"]
EVENTS = DOMAIN + STORE + ["events/proof", "events/raft", "events/views"]
PLAN = ["actors/plan/" + part for part in ("catalog", "certificate", "container", "network", "node", "placement",
                                           "problem", "revert", "route", "service", "volume")]
ACTORS = EVENTS + PLAN + ["actors/ports", "actors/base"]
IMAGES = ["runtime/images" + part for part in ("", "/archive", "/registry", "/store")]
CONTAINERS = ["runtime/containers" + part for part in ("", "/drivers", "/files", "/logs", "/oci", "/processes")]
API = ["runtime/api" + part for part in ("", "/json", "/json/containers", "/remote", "/routes", "/streams")]
NET_PLAN = ["netmesh/plan", "netmesh/plan/rules"]
NODE_WIRE = ["runtime/wire" + part for part in ("", "/direct", "/enroll", "/images", "/heads")]
VOLUMES = ["runtime/volumes" + part for part in ("", "/backup", "/local", "/peers", "/pools")]
# folder -> the folders it may include besides itself. A folder that is not here may not hold sources.
MAY_INCLUDE = {
    "events/base": [],
    "events/proto": [],
    "events/raft": WIRE + STORE,
    "events/views": DOMAIN,
    "events/proof": WIRE + STORE,
    "actors/ports": EVENTS,
    "actors/base": ACTORS,
    # The leader's actors and a node's own never see each other: they talk by messages.
    "actors/agent": ACTORS,
    "actors/engine": ACTORS,
    "actors/leader": ACTORS,
    "actors/manager/past": ACTORS + ["actors/manager"],
    "actors/manager/retention": ACTORS + ["actors/manager", "actors/manager/past"],
    "actors/manager": ACTORS + ["actors/leader", "actors/manager/past", "actors/manager/retention"],
    "actors/rehearsal": ACTORS + ["actors/manager"],
    "actors": ACTORS + ["actors/agent", "actors/engine", "actors/manager"],
    "netmesh/base": BASE,
    "netmesh/dns": WIRE + ["actors/ports", "netmesh/base"] + NET_PLAN,
    "netmesh/relay": WIRE + ["netmesh/base"] + NET_PLAN,
    "netmesh/proxy": WIRE + ["netmesh/dns", "netmesh/relay"] + NET_PLAN,
    "netmesh/kernel": WIRE + NET_PLAN + ["actors/plan/network", "actors/ports", "netmesh/dns", "netmesh/proxy",
                                         "netmesh/relay"],
    "runtime/system": BASE + ["netmesh/base"],
    "runtime/system/http": BASE,
    "runtime/http": BASE + ["netmesh/base"],
    "runtime/identity": WIRE + STORE,
    "runtime/grpc": BASE,
    "runtime/template": BASE,
    "runtime/entry": DOMAIN + ["actors/ports", "netmesh/plan"],
    "runtime/catalog": WIRE + ["netmesh/base", "runtime/http"],
    "runtime/control": EVENTS + ["actors/ports", "runtime/http", "runtime/grpc"] + IMAGES + CONTAINERS + API,
    "runtime/console": (EVENTS + ["actors/ports", "runtime/http", "runtime/control", "runtime/control/revert"] +
                        IMAGES + CONTAINERS + API),
}
MAY_INCLUDE["runtime/control"] = MAY_INCLUDE["runtime/control"] + ["actors/plan/placement", "actors/plan/service"]
MAY_INCLUDE["runtime/access"] = MAY_INCLUDE["runtime/control"] + ["runtime/control", "actors/plan/node"]
MAY_INCLUDE["runtime/event_stream"] = MAY_INCLUDE["runtime/control"] + ["runtime/control"]
MAY_INCLUDE.update({folder: DOMAIN + PLAN + ["events/views", "actors/ports"] for folder in PLAN})
MAY_INCLUDE.update({folder: DOMAIN for folder in DOMAIN if folder.startswith("events/domain")})
MAY_INCLUDE.update({folder: DOMAIN + STORE for folder in STORE})
MAY_INCLUDE.update({folder: WIRE + ["actors/plan/network", "actors/ports"] + NET_PLAN for folder in NET_PLAN})
MAY_INCLUDE.update({folder: EVENTS + ["actors/ports", "runtime/grpc", "runtime/identity"] + NODE_WIRE
                    for folder in NODE_WIRE})
MAY_INCLUDE.update({folder: BASE + IMAGES for folder in IMAGES})
MAY_INCLUDE.update({folder: WIRE + ["actors/ports", "runtime/template"] + IMAGES + CONTAINERS for folder in CONTAINERS})
MAY_INCLUDE["runtime/proof"] = EVENTS + ["actors/ports", "runtime/identity"] + NODE_WIRE
MAY_INCLUDE.update({folder: MAY_INCLUDE["runtime/proof"] + ["runtime/attempts", "runtime/grpc"] + CONTAINERS + VOLUMES
                    for folder in VOLUMES})
MAY_INCLUDE["runtime/swarm"] = (MAY_INCLUDE["runtime/proof"] + IMAGES + CONTAINERS + VOLUMES +
                                ["actors", "actors/manager", "actors/plan/node", "runtime/api", "runtime/proof"])
MAY_INCLUDE["runtime/swarm"] = MAY_INCLUDE["runtime/swarm"] + ["runtime/acme"]
MAY_INCLUDE["runtime/acme"] = WIRE + ["actors/ports", "runtime/identity"]
MAY_INCLUDE.update({folder: MAY_INCLUDE[folder] + ["events/domain/spec"]
                    for folder in ("runtime/containers/oci", "runtime/containers/processes")})
MAY_INCLUDE["runtime/containers/processes/stub"] = []
MAY_INCLUDE["runtime/containers"] = MAY_INCLUDE["runtime/containers"] + ["actors/plan/network"]
MAY_INCLUDE["runtime/containers/networks"] = (DOMAIN + STORE + ["actors", "actors/plan/network", "actors/ports",
                                              "netmesh/kernel", "netmesh/proxy"] + NET_PLAN + IMAGES + CONTAINERS)
MAY_INCLUDE["runtime/containers/standalone"] = (WIRE + PLAN + ["actors", "actors/ports",
                                                               "runtime/attempts"] + NET_PLAN +
                                                CONTAINERS + ["runtime/containers/networks"])
MAY_INCLUDE["runtime/build"] = WIRE + ["actors/ports", "runtime/http"] + IMAGES + CONTAINERS
MAY_INCLUDE.update({folder: EVENTS + ["actors/ports", "runtime/http", "runtime/identity", "runtime/build"] + IMAGES +
                    CONTAINERS + API for folder in API})
MAY_INCLUDE.update({folder: seen + ["runtime/input"] for folder, seen in MAY_INCLUDE.items()
                    if folder.startswith("runtime/")})
MAY_INCLUDE["runtime/input"] = BASE
MAY_INCLUDE.update({folder: seen + ["runtime/query"] for folder, seen in MAY_INCLUDE.items() if "runtime/api" in seen})
MAY_INCLUDE["runtime/query"] = EVENTS + ["actors/ports", "runtime/input"]
MAY_INCLUDE["runtime/plugins"] = BASE + ["runtime/input"]
MAY_INCLUDE.update({folder: MAY_INCLUDE[folder] + ["runtime/plugins"] for folder in CONTAINERS + ["runtime/access"]})
MAY_INCLUDE["runtime/attempts"] = BASE
MAY_INCLUDE.update({folder: MAY_INCLUDE[folder] + ["runtime/attempts"] for folder in IMAGES + CONTAINERS + NODE_WIRE})
MAY_INCLUDE.update({folder: seen + ["runtime/system", "runtime/system/http"] for folder, seen in MAY_INCLUDE.items()
                    if folder.startswith("runtime/")})
MAY_INCLUDE["runtime/control/revert"] = MAY_INCLUDE["runtime/control"] + ["runtime/control", "actors/plan/revert"]
SEE_ALL_BELOW = ("runtime/node", "tools", "tests")

# `skein`: the tools see the shared folders, and of each other only what is named here. The commands see all tools.
CLI = "tools/skein"
CLI_SHARED = [CLI] + [CLI + part for part in ("/client", "/flags", "/format")]
CLI_BASE = CLI_SHARED + DOMAIN + ["actors/ports", "runtime/api/json", "runtime/input", "runtime/system"]
MACHINE = [CLI + "/machine" + part for part in ("", "/commands", "/ecs", "/local", "/provision")]
DOCTOR = [CLI + "/doctor", CLI + "/doctor/paths"]
CLI_TOOLS = MACHINE + DOCTOR + [CLI + part for part in ("/archive", "/build", "/compose", "/migrate", "/rehearsal",
                                                        "/ship")]
MAY_INCLUDE.update({
    CLI: CLI_BASE + ["events/views", "runtime/event_stream", CLI + "/commands"] + CLI_TOOLS,
    CLI + "/commands": CLI_BASE + CLI_TOOLS + ["events/proof", "events/views", "actors/plan/node", "runtime/images",
                                               "runtime/event_stream", "runtime/query"],
    CLI + "/client": CLI_BASE + IMAGES + ["events/views", "runtime/containers/files", "runtime/event_stream",
                                          "runtime/grpc", "runtime/query"],
    CLI + "/flags": CLI_BASE + ["runtime/event_stream", "runtime/images"],
    CLI + "/format": CLI_BASE + ["events/views", "runtime/query", "runtime/template"],
    CLI + "/archive": CLI_BASE + EVENTS + ["actors/manager", "actors/manager/past", "actors/manager/retention",
                                           "actors/base", "runtime/control", "runtime/http", CLI + "/rehearsal"],
    CLI + "/build": CLI_BASE + IMAGES + ["runtime/build", "runtime/containers/files", CLI + "/compose"],
    CLI + "/compose": CLI_BASE,
    CLI + "/lazy_curl": BASE,
    CLI + "/migrate": CLI_BASE + CONTAINERS + ["runtime/api/json/containers", CLI + "/rehearsal"],
    CLI + "/rehearsal": CLI_BASE + CONTAINERS + API + ["events/views", "actors/rehearsal", "runtime/control",
                                                       "runtime/http", "runtime/images", "runtime/query"],
    CLI + "/ship": CLI_BASE + ["events/store", "runtime/event_stream", "runtime/system/http"],
})
MAY_INCLUDE.update({folder: CLI_BASE + MACHINE + ["runtime/identity", "runtime/system/http"] for folder in MACHINE})
MAY_INCLUDE.update({folder: CLI_BASE + DOCTOR + ["runtime/identity", "runtime/wire/enroll"] for folder in DOCTOR})

MAY_INCLUDE.update({folder: MAY_INCLUDE[folder] + ["runtime/control"] for folder in CLI_SHARED[1:]})  # filters, actions
MAY_INCLUDE[CLI] = MAY_INCLUDE[CLI] + ["runtime/proof"]
MAY_INCLUDE[CLI + "/commands"] = MAY_INCLUDE[CLI + "/commands"] + ["runtime/proof", "runtime/volumes/backup"]

# path prefix -> outside headers that may not be included there, and why
CAF = (r"caf/", "CAF lives in actors/ only")
WORLD = (r"sys/socket\.h|netinet/|arpa/|curl/|boost/|grpc|netlink/|nftables/|spdlog/|nlohmann/",
         "no sockets, wires or logging here: results say it all")
THREADS = (r"thread$|mutex$|condition_variable$|future$|pthread\.h|chrono$|ctime$|random$",
           "no threads, clocks or chance here: they come in as arguments")
KERNEL = (r"sys/socket\.h|netinet/|netlink/|nftables/|linux/|curl/|grpc|spdlog/",
          "no kernel, sockets or logging here: netmesh/kernel does it")
BANNED_HEADERS = [
    ("events/", [CAF, WORLD]),
    ("events/base/", [THREADS]),
    ("events/domain/", [THREADS]),
    ("events/raft/", [THREADS]),
    ("events/views/", [THREADS]),
    ("actors/plan/", [CAF, WORLD, THREADS]),
    ("actors/ports/", [CAF, WORLD]),
    ("netmesh/", [CAF]),
    ("netmesh/plan/", [KERNEL, THREADS]),
    ("runtime/", [CAF]),
    ("tools/skein/", [CAF]),
]
# Pure functions that live in headers of the world: text of addresses, calendar arithmetic.
PURE_USE = {("events/domain/ip_prefix.cpp", "arpa/inet.h"), ("events/base/clock.cpp", "ctime")}
INCLUDE = re.compile(r'^\s*#include ([<"])([^">]+)[">]', re.MULTILINE)


def top_level_entries(tree):
    """Only the folders of the house and dotfiles stand at the top."""
    for name in tree.top_level():
        if name not in TOP_LEVEL and not name.startswith("."):
            yield Violation(name, 1, "top-level", "move it into one of the folders of docs/dev/architecture.md")


def folder_includes(tree):
    """Includes point down the table; tests and main files may see everything below them."""
    for path in tree.cpp():
        folder = posixpath.dirname(path)
        if folder.startswith(SEE_ALL_BELOW) and not (folder + "/").startswith(CLI + "/"):
            continue
        if folder not in MAY_INCLUDE:
            yield Violation(path, 1, "folder-table", "give %s a row in tests/tidy/rules_layout.py" % folder)
            continue
        for line, quoted, name in _includes(tree, path):
            seen = posixpath.dirname(name)
            if quoted and seen != folder and seen not in MAY_INCLUDE[folder]:
                yield Violation(path, line, "folder-table", "%s may not include %s" % (folder, name))


def outside_headers(tree):
    """CAF, sockets, threads and clocks stay where they belong."""
    for path in tree.cpp():
        for prefix, groups in BANNED_HEADERS:
            if not path.startswith(prefix):
                continue
            for line, quoted, name in _includes(tree, path):
                for pattern, why in groups:
                    if not quoted and re.match(pattern, name) and (path, name) not in PURE_USE:
                        yield Violation(path, line, "outside-header", "<%s>: %s" % (name, why))


def include_paths(tree):
    """Own headers are named from the root of the repository, the own header first."""
    for path in tree.cpp():
        includes = list(_includes(tree, path))
        for line, quoted, name in includes:
            if quoted and not name.startswith(("events/", "actors/", "netmesh/", "runtime/", "tools/", "tests/")):
                yield Violation(path, line, "include-path", 'write the path of "%s" from the root' % name)
        own = path[:-4] + ".h" if path.endswith(".cpp") else None
        if own in tree.files and includes and includes[0][2] != own:
            yield Violation(path, includes[0][0], "own-header-first", 'include "%s" first' % own)


def file_names(tree):
    """Names are snake_case and say what is inside."""
    for path in tree.sources(".h", ".cpp", ".py", ".proto"):
        name = posixpath.basename(path).rsplit(".", 1)[0]
        if not re.fullmatch(r"[a-z][a-z0-9_]*", name):
            yield Violation(path, 1, "file-name", "use snake_case")
        for word in set(name.split("_")) & set(BANNED_NAME_WORDS):
            yield Violation(path, 1, "file-name", "'%s' says nothing; name what it does" % word)


def data_is_used(tree):
    """Every file under tests/data is read by a test: named there, or its folder is swept."""
    tests = [tree.text(p) for p in tree.sources(".cpp", ".h", ".py") if p.startswith("tests/")]
    text = "\n".join(tests)
    swept = set()
    for one in tests:
        if "directory_iterator" in one:
            swept.update(re.findall(r'SKEIN_TEST_DATA\W{0,5}/?\W{0,3}(\w+)"', one))
    for path in tree.files:
        if not path.startswith("tests/data/") or path == GOLDEN:
            continue
        parts = path.split("/")
        stem = parts[-1].rsplit(".", 1)[0]
        if parts[2] in swept or parts[-1] in text or re.search(r'[(,"]\s*"?%s"' % re.escape(stem), text):
            continue
        yield Violation(path, 1, "dead-data", "no test reads it; use it or remove it")


def _includes(tree, path):
    text = tree.text(path)
    code = blank(text)
    for match in INCLUDE.finditer(text):
        if code[match.start():match.end()].lstrip().startswith("#include"):
            yield text.count("\n", 0, match.start(1)) + 1, match.group(1) == '"', match.group(2)


RULES = [top_level_entries, folder_includes, outside_headers, include_paths, file_names, data_is_used]
