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
API = ["runtime/api" + part for part in ("", "/json", "/json/containers", "/remote", "/handlers", "/streams")]
NET_PLAN = ["netmesh/plan", "netmesh/plan/rules"]
NODE_WIRE = ["runtime/wire" + part for part in ("", "/direct", "/enroll", "/images", "/heads")]
VOLUMES = ["runtime/volumes" + part for part in ("", "/backup", "/local", "/peers", "/pools")]
HISTORY = ["runtime/history", "runtime/history/revert"]
SYSTEM = ["runtime/system", "runtime/system/http"]
RUNTIME = BASE + SYSTEM + ["runtime/input"]  # what most of runtime/ may include
PEERS = RUNTIME + EVENTS + NODE_WIRE + ["actors/ports", "runtime/identity"]
FRONT_END = RUNTIME + EVENTS + IMAGES + CONTAINERS + API + ["actors/ports", "runtime/http", "runtime/query"]
CONTAINER_PARTS = RUNTIME + WIRE + IMAGES + CONTAINERS + ["actors/ports", "runtime/attempts", "runtime/plugins",
                                                          "runtime/template"]

# `skein`: the tools see the shared folders, and of each other only what is named here. The commands see all tools.
CLI = "tools/skein"
CLI_SHARED = [CLI] + [CLI + part for part in ("/client", "/flags", "/format")]
CLI_BASE = CLI_SHARED + DOMAIN + ["actors/ports", "runtime/api/json", "runtime/input", "runtime/system"]
MACHINE = [CLI + "/machine" + part for part in ("", "/commands", "/ecs", "/local", "/provision")]
DOCTOR = [CLI + "/doctor", CLI + "/doctor/paths"]
CLI_TOOLS = MACHINE + DOCTOR + [CLI + part for part in ("/archive", "/build", "/compose", "/migrate", "/rehearsal",
                                                        "/ship")]

# (folders, what they may include besides themselves). Each folder with sources has exactly one row.
INCLUDE_TABLE = [
    (["events/base", "events/proto", "runtime/containers/processes/stub"], []),
    (["events/domain", "events/domain/spec", "events/views"], DOMAIN),
    (STORE, DOMAIN + STORE),
    (["events/proof", "events/raft"], WIRE + STORE),

    (PLAN, DOMAIN + PLAN + ["events/views", "actors/ports"]),
    (["actors/ports"], EVENTS),
    # The leader's actors and a node's own never see each other: they talk by messages.
    (["actors/base", "actors/agent", "actors/engine", "actors/leader"], ACTORS),
    (["actors/manager/past"], ACTORS + ["actors/manager"]),
    (["actors/manager/retention"], ACTORS + ["actors/manager", "actors/manager/past"]),
    (["actors/manager"], ACTORS + ["actors/leader", "actors/manager/past", "actors/manager/retention"]),
    (["actors/rehearsal"], ACTORS + ["actors/manager"]),
    (["actors"], ACTORS + ["actors/agent", "actors/engine", "actors/manager"]),

    (["netmesh/base"], BASE),
    (NET_PLAN, DOMAIN + NET_PLAN + ["actors/plan/network", "actors/ports"]),
    (["netmesh/dns"], WIRE + NET_PLAN + ["actors/ports", "netmesh/base"]),
    (["netmesh/relay"], WIRE + NET_PLAN + ["netmesh/base"]),
    (["netmesh/proxy"], WIRE + NET_PLAN + ["netmesh/dns", "netmesh/relay"]),
    (["netmesh/kernel"], WIRE + NET_PLAN + ["actors/plan/network", "actors/ports", "netmesh/base", "netmesh/dns",
                                            "netmesh/proxy", "netmesh/relay"]),

    (["runtime/attempts", "runtime/grpc", "runtime/input", "runtime/plugins", "runtime/system/http",
      "runtime/template"], RUNTIME),
    (["runtime/http", "runtime/system"], RUNTIME + ["netmesh/base"]),
    (["runtime/identity"], RUNTIME + WIRE + STORE),
    (["runtime/acme"], RUNTIME + WIRE + ["actors/ports", "runtime/identity"]),
    (["runtime/alarms"], RUNTIME + WIRE + ["actors/ports"]),
    (["runtime/entry"], RUNTIME + DOMAIN + ["actors/ports", "netmesh/plan"]),
    (["runtime/catalog"], RUNTIME + WIRE + ["netmesh/base", "runtime/http"]),
    (IMAGES, RUNTIME + IMAGES + ["runtime/attempts"]),
    (["runtime/containers"], CONTAINER_PARTS + ["actors/plan/network", "events/domain"]),
    (["runtime/containers/drivers", "runtime/containers/files", "runtime/containers/logs"], CONTAINER_PARTS),
    (["runtime/containers/oci", "runtime/containers/processes"], CONTAINER_PARTS + ["events/domain/spec"]),
    (["runtime/containers/networks"], RUNTIME + DOMAIN + STORE + NET_PLAN + IMAGES + CONTAINERS + [
        "actors", "actors/plan/network", "actors/ports", "netmesh/kernel", "netmesh/proxy"]),
    (["runtime/containers/standalone"], RUNTIME + WIRE + PLAN + NET_PLAN + CONTAINERS + [
        "actors", "actors/ports", "runtime/attempts", "runtime/containers/networks"]),
    (["runtime/build"], RUNTIME + WIRE + IMAGES + CONTAINERS + ["actors/ports", "runtime/http"]),
    (NODE_WIRE, PEERS + ["runtime/attempts", "runtime/grpc"]),
    (["runtime/proof"], PEERS),
    (VOLUMES, PEERS + CONTAINERS + VOLUMES + ["runtime/attempts", "runtime/grpc"]),
    (["runtime/swarm"], PEERS + IMAGES + CONTAINERS + VOLUMES + [
        "actors", "actors/manager", "actors/plan/network", "actors/plan/node", "runtime/acme", "runtime/alarms",
        "runtime/api", "runtime/proof", "runtime/query"]),
    (["runtime/query"], RUNTIME + EVENTS + ["actors/ports"]),
    (API, FRONT_END + ["runtime/build", "runtime/identity"]),
    (HISTORY, RUNTIME + EVENTS + API + HISTORY + [
        "actors/plan/placement", "actors/plan/revert", "actors/plan/service", "actors/ports", "runtime/images",
        "runtime/query"]),
    (["runtime/console", "runtime/event_stream"], FRONT_END + HISTORY + ["runtime/event_stream"]),
    (["runtime/control"], FRONT_END + HISTORY + ["actors/plan/placement", "actors/plan/revert", "actors/plan/service",
                                                 "runtime/grpc"]),
    (["runtime/access"], FRONT_END + ["actors/plan/node", "runtime/plugins"]),

    ([CLI], CLI_BASE + CLI_TOOLS + [CLI + "/commands", "events/views", "runtime/event_stream", "runtime/proof"]),
    ([CLI + "/commands"], CLI_BASE + CLI_TOOLS + [
        "actors/plan/node", "events/proof", "events/views", "runtime/event_stream", "runtime/images", "runtime/proof",
        "runtime/history", "runtime/http", "runtime/query", "runtime/volumes/backup"]),
    ([CLI + "/client"], CLI_BASE + IMAGES + ["events/views", "runtime/containers/files", "runtime/event_stream",
                                             "runtime/grpc", "runtime/history", "runtime/query"]),
    ([CLI + "/flags"], CLI_BASE + ["runtime/images"]),
    ([CLI + "/format"], CLI_BASE + ["events/views", "runtime/history", "runtime/query", "runtime/template"]),
    ([CLI + "/archive"], CLI_BASE + EVENTS + [
        "actors/base", "actors/manager", "actors/manager/past", "actors/manager/retention", "runtime/control",
        "runtime/event_stream", "runtime/http", CLI + "/rehearsal"]),
    ([CLI + "/build"], CLI_BASE + IMAGES + ["runtime/build", "runtime/containers/files", CLI + "/compose"]),
    ([CLI + "/compose"], CLI_BASE),
    ([CLI + "/lazy_curl"], BASE),
    ([CLI + "/migrate"], CLI_BASE + CONTAINERS + ["runtime/api/json/containers", CLI + "/compose", CLI + "/rehearsal"]),
    ([CLI + "/rehearsal"], CLI_BASE + CONTAINERS + API + [
        "actors/rehearsal", "events/views", "runtime/control", "runtime/event_stream", "runtime/http",
        "runtime/images", "runtime/query"]),
    ([CLI + "/ship"], CLI_BASE + ["events/store", "runtime/event_stream", "runtime/system/http"]),
    (MACHINE, CLI_BASE + MACHINE + ["runtime/identity", "runtime/system/http"]),
    (DOCTOR, CLI_BASE + DOCTOR + ["runtime/identity", "runtime/wire/enroll"]),
]
MAY_INCLUDE = {folder: seen for folders, seen in INCLUDE_TABLE for folder in folders}
SEE_ALL_BELOW = ("runtime/node", "tools", "tests")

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
