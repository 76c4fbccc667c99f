#!/usr/bin/env python3
"""Writes docs/console.png, the picture in the README: the console of a real cluster of three nodes, in Chromium.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/console_picture.py
"""
import base64
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import browser  # noqa: E402
import console_login  # noqa: E402
import lab  # noqa: E402
import shell_image  # noqa: E402

ADDRESS = "127.0.0.1:8000"
WIDTH, HEIGHT = 1100, 560


def start_cluster(place: lab.Lab) -> lab.Daemon:
    """Three nodes with a stack that runs, and a service whose program fails."""
    hosts = [place.host(flags=["--console", ADDRESS]).start() for _ in range(3)]
    manager = hosts[0]
    manager.docker("swarm", "init", "--advertise-addr", manager.address)
    for host in hosts:
        host.docker("load", "-i", lab.binary("whoami.tar"))
        shell_image.load(host)
        if host is not manager:
            host.join(manager, "manager")
    manager.create("web", "--replicas", "3", "--publish", "8080:80")
    manager.create("db", "--mount", "type=volume,src=data,dst=/data")
    manager.create("agent", "--mode", "global")
    manager.docker("service", "scale", "web=6")
    manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "mailer", "--restart-condition",
                   "none", shell_image.NAME, "sh", "-c", "echo no such host: smtp >&2; exit 2")
    manager.docker("service", "update", "--quiet", "--no-resolve-image", "--image", "skein/whoami:2",
                   "--update-parallelism", "3", "web")
    return manager


def main() -> None:
    with lab.Lab() as place:
        manager, url = start_cluster(place), "http://" + ADDRESS
        window = browser.Browser(manager)
        try:
            console_login.log_in(window, url, console_login.new_token(manager, url))
            window.devtools("Emulation.setDeviceMetricsOverride", width=WIDTH, height=HEIGHT, deviceScaleFactor=1,
                            mobile=False)
            window.open("http://%s/" % ADDRESS)
            lab.wait_until(lambda: all(text in window.text() for text in ("10 / 11", "1 problem", "CPU")), window.text)
            with open(os.path.join(lab.REPOSITORY, "docs", "console.png"), "wb") as file:
                file.write(base64.b64decode(window.screenshot()))
        finally:
            window.close()


if __name__ == "__main__":
    main()
