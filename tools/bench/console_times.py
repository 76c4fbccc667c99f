#!/usr/bin/env python3
"""How fluent the console is with a large cluster: its first view, scrolling, and sliding through time.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/console_times.py [SERVICES TASKS NODES RECORDS [FOLDER]]
       (default: 1000 10 100 300000)

Needs the target long_log, and Chromium with its driver. Fills the log of a stopped manager with services of TASKS tasks
each, which fail and are replaced, starts it, and opens its console in a browser on the same machine. With FOLDER, a
picture of each page is stored there.
"""
from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import browser  # noqa: E402
import console_login  # noqa: E402
import lab  # noqa: E402

ADDRESS = "127.0.0.1:8000"
LOGIN: list[str] = []  # flags of curl
# Runs before the page's own scripts: notes when it first shows the cluster and its problems, and each time it is busy.
WATCH = """
window.busy = [];
new PerformanceObserver((list) => busy.push(...list.getEntries().map((each) => each.duration)))
  .observe({type: "longtask"});
new MutationObserver((changes, self) => {
  if (!document.querySelector("main h1:not([aria-busy=true])")) return;
  self.disconnect();
  requestAnimationFrame(() => setTimeout(() => { window.firstView = performance.now(); }));
}).observe(document, {childList: true, subtree: true});
"""
# Waits within the page, because a client that asks again and again takes the processor from it.
AWAIT_VIEW = """
const done = arguments[0], until = performance.now() + 10000;
const look = () => window.firstView || performance.now() > until ? done(window.firstView) : setTimeout(look, 100);
look();
"""
SCROLL = """
const done = arguments[0], frames = [];
let last = performance.now();
const step = () => {
  const now = performance.now();
  frames.push(now - last);
  last = now;
  scrollBy(0, 150);
  if (frames.length < 120) requestAnimationFrame(step); else done(frames.slice(1));
};
requestAnimationFrame(step);
"""
# From moving the slider until the frame after the state of that moment has arrived. Two moments may have one state.
SLIDE = """
const done = arguments[1], slider = document.querySelector("input[type=range]");
const isLoaded = () => performance.getEntriesByType("resource").some((each) => each.name.includes("data/cluster?at="));
const began = performance.now();
performance.clearResourceTimings();
Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, "value").set.call(slider, arguments[0]);
slider.dispatchEvent(new Event("input", {bubbles: true}));
const look = () => requestAnimationFrame(isLoaded() ? () => done(performance.now() - began) : look);
look();
"""


def spread(what: str, times_ms: "list[float]") -> None:
    ordered = sorted(times_ms)
    median, p95 = ordered[len(ordered) // 2], ordered[int(0.95 * (len(ordered) - 1))]
    print("%-48s median %4d ms, p95 %4d ms, worst of %d %4d ms" % (what, median, p95, len(ordered), ordered[-1]),
          flush=True)


def answer_times(node: lab.Daemon, path: str) -> None:
    ask = ["-o", "/dev/null", "-w", "%{time_total} %{size_download}", "http://%s/%s" % (ADDRESS, path)]
    figures = [node.curl(*LOGIN, *ask)[1].split() for _ in range(11)]
    spread("GET %s, %d kB" % (path, int(figures[0][1]) // 1000), [1000 * float(time) for time, _ in figures])


def is_quiet(node: lab.Daemon) -> bool:
    """No record is written for a second."""
    index = json.loads(node.curl(*LOGIN, "http://%s/data/cluster?brief=1" % ADDRESS)[1])["index"]
    return "true" not in node.curl(*LOGIN, "-m", "1", "http://%s/data/changes?after=%d" % (ADDRESS, index))[1]


def open_page(window: browser.Browser, page: str) -> float:
    """-> ms until it shows the cluster. Chromium breaks off when the daemon adds a network device: then once more."""
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        window.open("about:blank")
        time.sleep(1)  # Chromium ends the process of the last page, and starts a spare one
        window.open("http://%s/#/%s" % (ADDRESS, page))
        took = window.run_async(AWAIT_VIEW)
        if took:
            return float(took)
    raise AssertionError("no view of #/%s: %s" % (page, window.complaints()))


def first_views(window: browser.Browser, page: str) -> None:
    spread("first view of #/" + page, [open_page(window, page) for _ in range(7)])


def picture(window: browser.Browser, folder: str, name: str) -> None:
    if folder:
        with open(os.path.join(folder, name + ".png"), "wb") as file:
            file.write(base64.b64decode(window.screenshot()))


def look_around(node: lab.Daemon, window: browser.Browser, folder: str) -> None:
    for page in ("", "services", "nodes", "events"):
        first_views(window, page)
        picture(window, folder, page or "overview")
        spread("a frame while #/%s scrolls" % page, window.run_async(SCROLL))
    open_page(window, "")
    spread("slider moved, until that moment is shown",
           [window.run_async(SLIDE, place) for place in (200, 100, 300, 20, 380, 140, 240, 60, 340)])
    picture(window, folder, "past")
    open_page(window, "services")
    window.run("busy.length = 0")
    for i in range(10):
        node.docker("config", "create", "config%d" % i, "/etc/hostname")
    busy = window.run("return busy")
    print("the page was busy for more than 50 ms %d times during ten changes, at most %d ms" % (
        len(busy), max(busy, default=0)))


def main() -> None:
    services, tasks, nodes, records = (int(word) for word in (sys.argv[1:5] or (1000, 10, 100, 300_000)))
    folder = sys.argv[5] if len(sys.argv) > 5 else ""
    with lab.Lab() as place:
        node = place.daemon(flags=["--console", ADDRESS, "--node-comeback", "86400"]).start()
        # The nodes in the log do not exist; with this period they count as ready while the benchmark runs.
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1", "--dispatcher-heartbeat", "1h")
        node.stop()
        subprocess.run([lab.binary("long_log"), node.data_root + "/swarm", str(records), str(services), str(tasks),
                        str(nodes)], check=True)
        node.start()
        lab.wait_until(lambda: node.http("GET", "/nodes")[0] == 200, "the state", 60)
        token = console_login.new_token(node, "http://" + ADDRESS)
        LOGIN.extend(console_login.cookie(token))
        lab.wait_until(lambda: is_quiet(node), "the leader has removed the old tasks", 120)
        answer_times(node, "data/cluster?brief=1")
        answer_times(node, "data/cluster?at=%d&brief=1" % (records // 2))
        answer_times(node, "data/status")
        answer_times(node, "data/timeline?spans=160")
        answer_times(node, "data/events?count=100")
        window = browser.Browser(node)
        try:
            console_login.log_in(window, "http://" + ADDRESS, token)
            window.run_before_pages(WATCH)
            look_around(node, window, folder)
        finally:
            window.close()


if __name__ == "__main__":
    main()
