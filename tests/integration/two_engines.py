"""Types the same shell commands on dockerd and on skeind, and lists where the results differ.

A result is the exit status and the output. What differs between any two runs (ids, times, paths, process ids) is
replaced by a word. Output that is one JSON value is compared field by field.
"""
import concurrent.futures
import json
import os
import re
import subprocess

ABSENT = "(absent)"
PRELUDE = """
wait_for() { for _ in $(seq 400); do eval "$1" >/dev/null 2>&1 && return; sleep 0.05; done; echo "never: $1"; }
field() { docker inspect --format "{{json .$2}}" "$1"; }
has() { [ "$(field "$1" "$2")" = "$3" ]; }
api() { path=$1; shift; curl -sS --max-time 20 --unix-socket "${DOCKER_HOST#unix://}" "$@" "http://x$path"; }
post() { api "$1" -H 'Content-Type: application/json' -d "$2" -w '%{http_code}'; }
get() { curl -s --max-time 5 "$1" || echo "no answer"; }
exec 2>&1
"""
VARYING = [(r"\b[0-9a-f]{64}\b", "ID"),
           (r"\b[0-9a-f]{12}\b", "SHORT_ID"),
           (r"\b2\d{3}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)", "TIME"),
           (r"\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b", "MAC"),
           (r'("Pid": ?)[1-9]\d*', r'\1"PID"')]


def _fields(value, path):
    if isinstance(value, dict) and value:
        for key, each in value.items():
            yield from _fields(each, path + "." + key)
    else:
        yield path, json.dumps(value, sort_keys=True)


def result_of(engine, name, command):
    environment = dict(os.environ, DOCKER_HOST="unix://" + engine.socket, DOCKER_CONFIG=engine.home)
    done = subprocess.run(["nsenter", "--net=/run/netns/" + engine.netns, "sh", "-c", PRELUDE + command],
                          env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                          cwd=engine.home, timeout=120, check=False)
    text = done.stdout.strip().replace(engine.data_root, "DATA_ROOT")
    if "never: " in text:
        raise AssertionError("%s on %s: %s" % (name, engine.name, text))
    for pattern, word in VARYING:
        text = re.sub(pattern, word, text)
    try:
        value = json.loads(text)
    except ValueError:
        value = None
    fields = dict(_fields(value, name)) if isinstance(value, dict) else {name: text}
    return {name + " status": str(done.returncode), **fields}


def _results(engine, steps):
    return {key: value for name, command in steps.items() for key, value in result_of(engine, name, command).items()}


def differences(dockerd, skeind, steps):
    """`steps`: commands by name, in order. -> {"NAME", "NAME status" or "NAME.FIELD": (of dockerd, of skeind)}"""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        theirs, ours = pool.map(lambda engine: _results(engine, steps), (dockerd, skeind))
    both = {key: (theirs.get(key, ABSENT), ours.get(key, ABSENT)) for key in {**theirs, **ours}}
    return {key: pair for key, pair in both.items() if pair[0] != pair[1]}
