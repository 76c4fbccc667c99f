"""Pulls and pushes through a proxy that fails, redirects or refuses, before Debian's registry."""
import json
import os
import shutil
import subprocess
import tarfile
import time
import unittest
import urllib.parse

import certificates
import registry
import registry_front
from lab import Lab

SECURE = "10.5.5.5"  # a registry on loopback would not be asked for a certificate


def errors(code, message):
    return json.dumps({"errors": [{"code": code, "message": message}]}).encode()


class RegistryTroubleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lab = Lab()
        cls.addClassCleanup(lab.clean)
        cls.node = lab.daemon()
        cls.certs = os.path.join(cls.node.home, "certs")
        cls.node.flags += ["--registry-certs", cls.certs, "--registry-retry-delay", "1", "--max-download-attempts", "3"]
        subprocess.run(["ip", "-n", cls.node.netns, "addr", "add", SECURE + "/32", "dev", "lo"], check=True)
        cls.node.start()

    def setUp(self):
        registry.start(self, self.node)
        self.front = registry_front.start(self, self.node)

    def new_image(self, name):
        """One layer that no other image has."""
        data, archive = os.path.join(self.node.home, "data.bin"), os.path.join(self.node.home, "layer.tar")
        with open(data, "wb") as file:
            file.write(os.urandom(500000))
        with tarfile.open(archive, "w") as tar:
            tar.add(data, "data")
        self.node.docker("import", archive, name)
        return name

    def published(self):
        """Puts app:1 into the registry, and not on the node. -> the path of its layer"""
        name = self.new_image(registry.ADDRESS + "/app:1")
        self.node.docker("push", name)
        self.node.docker("rmi", name)
        manifest = self.node.curl("-H", "Accept: application/vnd.docker.distribution.manifest.v2+json",
                                  "http://%s/v2/app/manifests/1" % registry.ADDRESS)[1]
        return "/v2/app/blobs/" + json.loads(manifest)["layers"][0]["digest"]

    def ask_for_tokens(self, request):
        if request.path.startswith("/token"):
            return request.answer(200, b'{"token": "granted"}')
        challenge = 'Bearer realm="http://%s/token",service="s"' % self.front.address
        return request.headers["Authorization"] != "Bearer granted" and request.answer(
            401, headers={"WWW-Authenticate": challenge})

    def test_a_registry_without_tls_is_refused_with_the_flag_that_allows_it(self):
        address = registry.start(self, self.node, SECURE + ":5056")
        name = self.new_image(address + "/plain:1")
        for verb in ("push", "pull"):
            self.node.docker(verb, name, status=1)
            self.assertIn("server gave HTTP response to HTTPS client; to use it without TLS, start skeind with "
                          "--insecure-registry " + address, self.node.stderr)

    def test_a_push_survives_a_broken_upload(self):
        name = self.new_image(self.front.address + "/app:1")
        self.front.rule = lambda request: (
            request.command == "PATCH" and sum(line.startswith("PATCH") for line in self.front.seen) == 1 and
            request.forward(cut=True))
        self.node.docker("push", name)
        self.node.docker("rmi", name)
        self.assertIn("Pull complete", self.node.docker("pull", name))

    def test_a_layer_whose_commit_was_not_confirmed_is_sent_once(self):
        def hide_first_commit(request):
            if request.command == "PUT" and sum(line.startswith("PUT") for line in self.front.seen) == 1:
                answer = request.answer
                request.answer = lambda *_: answer(504)

        self.front.rule = hide_first_commit
        self.node.docker("push", self.new_image(self.front.address + "/app:1"))
        self.assertEqual(sum(line.startswith("PATCH") for line in self.front.seen), 1)

    def test_a_refused_push_says_denied(self):
        self.front.rule = lambda request: request.command == "POST" and request.answer(403, errors("DENIED", "no way"))
        self.node.docker("push", self.new_image(self.front.address + "/app:1"), status=1)
        self.assertEqual(self.node.stderr.strip(), "denied: no way")

    def test_tokens_of_a_push_name_only_repositories_with_its_layers(self):
        self.front.rule = self.ask_for_tokens
        for repository in ("unrelated", "base"):
            self.node.docker("push", self.new_image("%s/%s:1" % (self.front.address, repository)))
        self.node.docker("tag", self.front.address + "/base:1", self.front.address + "/app:1")
        self.front.seen.clear()
        self.assertIn("Mounted from base", self.node.docker("push", self.front.address + "/app:1"))
        scopes = {scope.split(":")[1] for line in self.front.seen if line.startswith("GET /token")
                  for scope in urllib.parse.parse_qs(line.partition("?")[2])["scope"]}
        self.assertEqual(scopes, {"app", "base"})

    def test_a_blob_store_with_the_same_private_ca_is_trusted(self):
        layer, folder = self.published(), os.path.join(self.node.home, "ca")
        os.mkdir(folder)
        certificates.make(folder, SECURE)
        front, store = (registry_front.start(self, self.node, SECURE, folder) for _ in range(2))
        front.rule = lambda request: request.path == layer and request.answer(
            307, headers={"Location": "https://" + store.address + layer})
        os.makedirs(os.path.join(self.certs, front.address))
        shutil.copy(folder + "/ca.pem", os.path.join(self.certs, front.address, "ca.crt"))
        self.node.docker("pull", front.address + "/app:1")
        self.assertEqual(store.seen, ["GET " + layer])

    def test_the_pause_before_another_attempt_is_the_delay_or_what_the_registry_asks_for(self):
        layer, times = self.published(), []
        answers = [(503, b"", {}), (429, b"", {"Retry-After": 3})]

        def rule(request):
            if request.path != layer:
                return False
            times.append(time.monotonic())
            return answers and request.answer(*answers.pop(0))

        self.front.rule = rule
        self.assertIn("Retrying in 3 seconds", self.node.docker("pull", self.front.address + "/app:1"))
        self.assertGreaterEqual(times[1] - times[0], 1)
        self.assertGreaterEqual(times[2] - times[1], 3)

    def test_a_lasting_rate_limit_is_reported_in_the_words_of_the_registry(self):
        layer = self.published()
        self.front.rule = lambda request: request.path == layer and request.answer(
            429, errors("TOOMANYREQUESTS", "100 pulls a day"), {"Retry-After": 3600})
        self.node.docker("pull", self.front.address + "/app:1", status=1)
        self.assertIn("toomanyrequests: 100 pulls a day (retry after 3600 s)", self.node.stderr)
        self.assertEqual(self.front.seen.count("GET " + layer), 1)

    def test_the_status_of_the_first_request_does_not_matter(self):
        self.published()
        for status, otherwise in ((404, lambda request: False), (503, self.ask_for_tokens)):
            self.front.rule = lambda request: request.answer(status) if request.path == "/v2/" else otherwise(request)
            self.node.docker("pull", self.front.address + "/app:1")


if __name__ == "__main__":
    unittest.main()
