"""Calls of clients that Debian does not have, in their order: Docker Compose v2, buildx and registrator."""
import json
import time
import unittest
import urllib.parse

import shell_image
from lab import binary
from one_node import OneNodeTest

PROJECT = "com.docker.compose.project"


def query(**parameters):
    return "?" + urllib.parse.urlencode({k: v if isinstance(v, str) else json.dumps(v) for k, v in parameters.items()})


class ComposeCallsTest(OneNodeTest):
    """`docker compose up` with two networks and a volume, up again after a change, ps and down, by API 1.47."""

    def call(self, method, path, body=None, status=200):
        got, answer = self.node.http(method, "/v1.47" + path, body)
        self.assertEqual(got, status, (method, path, answer))
        return answer

    def containers(self, *labels):
        return self.call("GET", "/containers/json" + query(all="1", filters={"label": [PROJECT + "=shop", *labels]}))

    def create(self, name, number):
        labels = {PROJECT: "shop", "com.docker.compose.service": "web", "com.docker.compose.oneoff": "False",
                  "com.docker.compose.config-hash": number}
        networks = {"shop_" + each: {"Aliases": ["web", each]} for each in ("front", "back")}
        body = {"Image": shell_image.NAME, "Cmd": ["sleep", "99"], "StopSignal": "KILL", "Labels": labels,
                "HostConfig": {"NetworkMode": "shop_front", "Mounts": [
                    {"Type": "volume", "Source": "shop_data", "Target": "/data"}]},
                "NetworkingConfig": {"EndpointsConfig": networks}}
        return self.call("POST", "/containers/create" + query(name=name), body, 201)["Id"]

    def up(self):
        for name in ("front", "back"):
            self.call("GET", "/networks/shop_" + name, status=404)
            self.call("GET", "/networks" + query(filters={"name": ["shop_" + name]}))
            self.call("POST", "/networks/create", {"Name": "shop_" + name, "Driver": "bridge", "Labels": {
                PROJECT: "shop", "com.docker.compose.network": name}}, 201)
        self.call("GET", "/volumes/shop_data", status=404)
        self.call("POST", "/volumes/create", {"Name": "shop_data", "Labels": {PROJECT: "shop"}}, 201)
        self.assertEqual(self.containers("com.docker.compose.config-hash", "com.docker.compose.oneoff=False"), [])
        first = self.create("shop-web-1", "1")
        self.call("POST", f"/containers/{first}/start", status=204)
        return first

    def change(self, old):
        """Compose makes the next container beside the old one, and gives it the name at the end."""
        new = self.create(old[:12] + "_shop-web-1", "2")
        self.call("POST", f"/containers/{old}/stop", status=204)
        self.call("DELETE", f"/containers/{old}" + query(force="1"), status=204)
        self.call("POST", f"/containers/{new}/rename" + query(name="shop-web-1"), status=204)
        self.call("POST", f"/containers/{new}/start", status=204)
        return new

    def test_up_changed_up_and_down(self):
        new = self.change(self.up())
        inspected = self.call("GET", f"/containers/{new}/json")
        self.assertEqual((inspected["Name"], inspected["State"]["Running"]), ("/shop-web-1", True))
        self.assertEqual(set(inspected["NetworkSettings"]["Networks"]), {"shop_front", "shop_back"})
        self.assertEqual(inspected["Mounts"][0]["Name"], "shop_data")
        self.assertEqual([each["Id"] for each in self.containers("com.docker.compose.oneoff=False")], [new])
        self.call("POST", f"/containers/{new}/stop", status=204)
        self.call("DELETE", f"/containers/{new}" + query(force="1", v="1"), status=204)
        for network in self.call("GET", "/networks" + query(filters={"label": [PROJECT + "=shop"]})):
            self.call("DELETE", "/networks/" + network["Id"], status=204)
        self.call("DELETE", "/volumes/shop_data", status=204)
        self.assertEqual(self.containers(), [])


class BuildxCallsTest(OneNodeTest):
    """How buildx 0.34 starts BuildKit with the driver docker-container."""

    def test_the_container_of_a_builder_starts(self):
        host = {"Privileged": True, "Init": True, "RestartPolicy": {"Name": "unless-stopped"},
                "CgroupParent": self.node.cgroup + "/docker/buildx",
                "Mounts": [{"Type": "volume", "Source": "buildx_buildkit_kit0_state", "Target": "/var/lib/buildkit"}]}
        body = {"Image": shell_image.NAME, "Cmd": ["sleep", "99"], "HostConfig": host}
        status, answer = self.node.http("POST", "/v1.47/containers/create" + query(name="buildx_buildkit_kit0"), body)
        self.assertEqual(status, 201, answer)
        self.assertEqual(self.node.http("POST", "/v1.47/containers/%s/start" % answer["Id"])[0], 204)
        self.assertEqual(self.node.docker("exec", "-i", answer["Id"], "cat", typed="dial-stdio"), "dial-stdio")
        self.node.docker("rm", "-f", answer["Id"])


class RegistratorCallsTest(OneNodeTest):
    """It reads events and containers by paths without a version."""

    def test_published_and_exposed_ports(self):
        self.node.docker("load", "-i", binary("whoami.tar"))
        container = self.node.docker("run", "-d", "--name", "web", "-p", "127.0.0.1:8081:8080", "--expose", "9000",
                                     "-e", "SERVICE_NAME=shop", "skein/whoami:1")
        self.assertIn(container, [each["Id"] for each in self.node.get("/containers/json")])
        inspected = self.node.get(f"/containers/{container}/json")
        self.assertEqual((inspected["Name"], inspected["State"]["Running"]), ("/web", True))
        self.assertIn("SERVICE_NAME=shop", inspected["Config"]["Env"])
        self.assertIn("9000/tcp", inspected["Config"]["ExposedPorts"])
        ports = inspected["NetworkSettings"]["Ports"]
        self.assertEqual(ports["8080/tcp"], [{"HostIp": "127.0.0.1", "HostPort": "8081"}])
        self.assertIsNone(ports["9000/tcp"])
        self.assertTrue(inspected["NetworkSettings"]["IPAddress"])
        self.node.docker("rm", "-f", "web")
        told = self.node.http("GET", "/events" + query(since="1", until="%.6f" % time.time()), raw=True)[1]
        events = [json.loads(line) for line in told.splitlines()]
        mine = [each for each in events if each.get("id") == container]
        self.assertEqual([each["status"] for each in mine if each["status"] in ("start", "die")], ["start", "die"])
        self.assertTrue(all(each["time"] > 0 for each in mine))


if __name__ == "__main__":
    unittest.main()
