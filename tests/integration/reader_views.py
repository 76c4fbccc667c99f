"""What a reader can get from a manager, for tests that search it."""
import base64
import json
import re
from collections.abc import Callable

import operations

OF_SERVICE = ("/data/tasks", "/data/versions", "/data/samples")


def with_claims_decoded(text: str) -> str:
    """Claims hold their records in base64."""
    blocks = re.findall(r'"record": ?"([A-Za-z0-9+/=]+)"', text)
    return text + "".join(base64.b64decode(block).decode(errors="replace") for block in blocks)


def all_of_the_console(get: Callable[[str], str], objects: list[tuple[str, str]]) -> str:
    """What each route with data answers about each record and moment, and about these (kind, id)."""
    cluster = json.loads(get("/data/cluster"))
    last = cluster["index"]
    targets = []
    for operation in operations.all_operations():
        path = operation["path"]
        if operation["listener"] != "console" or not path.startswith("/data/") or path == "/data/changes":
            continue
        if "{kind}" in path:
            targets += [path.format(kind=kind, id=each) for kind, each in objects]
        elif path == "/data/compare":
            targets += ["%s?from=%d" % (path, index) for index in range(1, last)]
        elif path == "/data/plan":
            targets += ["%s?at=%d" % (path, index) for index in range(1, last)]
        elif path == "/data/containers":
            targets += [path + "?node=" + node["id"] for node in cluster["nodes"]]
        elif path == "/data/record":
            targets += ["%s?index=%d" % (path, index) for index in range(1, last + 1)]
        elif path in OF_SERVICE:
            targets += [path + "?service=" + each for kind, each in objects if kind == "service"]
        else:
            targets.append(path)
    targets += ["%s&at=%d" % (each + "?" * ("?" not in each), last - 1)
                for each in targets if "/record" not in each and "at=" not in each]
    return "\n".join(get(target) for target in targets)
