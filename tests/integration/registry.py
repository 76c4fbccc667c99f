"""Debian's docker-registry in a node's network namespace, empty at first."""
import os
import subprocess
import tempfile

from lab import wait_until

ADDRESS = "127.0.0.1:5055"


def start(test, node, address=ADDRESS, log=subprocess.DEVNULL):
    """Until the test ends. `log`: a file for a line about each request. -> its address"""
    folder = tempfile.TemporaryDirectory()
    test.addCleanup(folder.cleanup)
    config = os.path.join(folder.name, "config.yml")
    with open(config, "w", encoding="utf-8") as file:
        file.write("version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: %s}\n" %
                   (folder.name, address))
    inside = ["nsenter", "--net=/run/netns/" + node.netns]
    server = subprocess.Popen(inside + ["docker-registry", "serve", config], stdout=log, stderr=subprocess.DEVNULL)
    test.addCleanup(lambda: (server.kill(), server.wait()))
    wait_until(lambda: node.curl("http://%s/v2/" % address)[0] == 0, "the registry answers")
    return address
