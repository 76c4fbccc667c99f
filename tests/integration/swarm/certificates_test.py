"""The certificate of a route: the cluster's own, one from a secret, and pebble's by http-01 and dns-01."""
import json
import os
import subprocess
import unittest

import sealed_bytes
from acme_authority import Authority, certificate_of, wait_for_source, wait_served
from lab import Lab, binary, wait_until

SHOP = "shop.example.test"
HMAC = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"


class CertificatesTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.host(flags=["--metrics-addr", "127.0.0.1:9323"])
        self.programs = os.path.join(self.node.home, "dns")
        self.node.flags += ["--acme-dns-dir", self.programs]
        self.node.start().docker("swarm", "init", "--advertise-addr", self.node.address)
        self.node.docker("load", "-i", binary("whoami.tar"))
        self.node.create("web", "--label", "skein.http.host=" + SHOP, "--label", "skein.http.port=80")

    def wait_served(self, roots, certificate, host=SHOP):
        wait_served(self.node.netns, self.node.address, host, roots, certificate["Certificate"]["Serial"])

    def wait_error(self, words, host=SHOP):
        wait_until(lambda: words in certificate_of(self.node, host)["Status"].get("Error", ""),
                   lambda: "%s in %s" % (words, certificate_of(self.node, host)), 60)

    def self_signed(self, host):
        return subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "group:P-256", "-nodes",
                               "-keyout", "-", "-subj", "/CN=mine", "-addext", "subjectAltName=DNS:" + host],
                              capture_output=True, text=True, check=True).stdout

    def put(self, verb, name, text):
        path = os.path.join(self.node.home, "content")
        with open(path, "w", encoding="ascii", newline="\r\n") as file:
            file.write(text)
        self.node.skein("secret", verb, name, path)

    def install_hook(self, authority):
        os.mkdir(self.programs, 0o755)
        with open(os.open(self.programs + "/hook", os.O_CREAT | os.O_WRONLY, 0o755), "w", encoding="ascii") as file:
            file.write('#!/bin/sh\necho "$1 $2" >> "$0.calls"\n[ "$1" = present ] && verb=set || verb=clear\n'
                       'curl -fd "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" http://%s:8055/$verb-txt\n'
                       % authority.address)

    def test_hosts_share_a_wildcard_whose_proof_is_in_another_zone(self):
        node, authority = self.node, Authority(self.lab)
        self.addCleanup(authority.close)
        authority.add_record("set-cname", host="_acme-challenge.example.test.", target="proofs.other.test.")
        node.stop()
        node.wrapper = ["unshare", "--mount", "sh", "-ec", 'echo nameserver %s >"$0"; mount --bind "$0" '
                        '/etc/resolv.conf; exec "$@"' % authority.address, node.home + "/resolv.conf"]
        node.start()
        self.install_hook(authority)
        node.create("all", "--label", "skein.http.host=*.example.test", "--label", "skein.http.port=80")
        node.skein("setting", "set", "acme.dns", "hook")
        authority.name_in(node)
        self.wait_served(authority.root, wait_for_source(node, "*.example.test", "authority"))
        self.assertEqual(authority.orders_of(SHOP), 0)
        with open(self.programs + "/hook.calls", encoding="ascii") as file:
            self.assertEqual(file.readline(), "present proofs.other.test.\n")

    def test_the_newest_certificate_of_a_key_and_a_missing_issuer(self):
        def openssl(words):
            return subprocess.run(["openssl"] + words.split(), cwd=self.node.home, capture_output=True, text=True,
                                  check=True).stdout
        key = openssl("genpkey -algorithm ec -pkeyopt group:P-256")
        self.put("create", "unused", key)
        openssl("req -x509 -newkey ec -pkeyopt group:P-256 -nodes -keyout ca.key -out ca.pem -subj /CN=ca -days 400")
        old, new = (openssl("req -x509 -key content -CA ca.pem -CAkey ca.key -subj /CN=x -days %d -set_serial %d "
                            "-addext subjectAltName=DNS:%s" % (days, serial, SHOP))
                    for days, serial in ((30, 0x11), (90, 0x22)))
        self.put("create", "tls", key + old + new)
        self.node.docker("service", "update", "-d", "--label-add", "skein.http.certificate=tls", "web")
        self.assertEqual(wait_for_source(self.node, SHOP, "secret")["Certificate"]["Serial"], "22")
        wait_until(lambda: "lacks the certificate of its issuer" in self.node.skein("why", SHOP), "a warning")
        self.put("update", "tls", key + new + openssl("x509 -in ca.pem"))
        wait_until(lambda: "Warning" not in certificate_of(self.node, SHOP)["Status"], "no warning")

    def test_the_clusters_own_and_a_secrets(self):
        node = self.node
        own = wait_for_source(node, SHOP, "cluster")
        root = node.skein("certificate", "root")
        self.assertNotEqual(root, node.docker("swarm", "ca"))
        self.wait_served(root, own)
        self.assertIn("issued by Skein cluster", node.skein("certificate", "renew", SHOP))
        self.assertNotEqual(certificate_of(node, SHOP)["Certificate"], own["Certificate"])
        self.wait_served(root, certificate_of(node, SHOP))

        self.put("create", "tls", root)
        node.docker("service", "update", "-d", "--label-add", "skein.http.certificate=tls", "web")
        self.wait_error("the secret tls is not used: it has no private key")
        mine = self.self_signed(SHOP)
        self.put("update", "tls", mine)
        first = wait_for_source(node, SHOP, "secret")
        self.wait_served(mine, first)
        node.skein("secret", "purge", "tls")
        self.put("update", "tls", self.self_signed("other.test"))
        self.wait_error("is for other.test, not for " + SHOP)
        self.wait_served(mine, first)
        node.skein("secret", "purge", "tls", status=1)
        self.assertIn("the certificate of %s still has the key" % SHOP, node.stderr)
        self.assertIn("not for " + SHOP, node.skein("certificate", "ls"))
        self.assertIn("not for " + SHOP, node.skein("doctor", status=1))
        metrics = node.curl("http://127.0.0.1:9323/metrics")[1]
        self.assertIn('skein_certificate_problem{host="%s"} 1' % SHOP, metrics)
        self.assertRegex(metrics, "skein_certificate_error_info{.*not for " + SHOP)
        self.assertRegex(metrics, r'skein_certificate_expiry_timestamp_seconds{.*source="secret"} \d{10}\n')
        self.assertEqual(node.get("/certificates"), json.loads(node.skein("inspect", SHOP)))

        key = mine.splitlines()[2]
        self.assertNotIn(key, node.log() + node.skein("log", "tail", "--format", "json"))
        self.assertEqual([place for place in sealed_bytes.find(node.data_root, key.encode()) if " " not in place], [])
        node.skein("certificate", "rm", SHOP, status=1)
        self.assertIn("in use by service web", node.stderr)
        node.docker("service", "rm", "web")
        wait_until(lambda: certificate_of(node, SHOP)["Status"]["State"] == "unused", "it is kept")
        node.skein("certificate", "rm", SHOP)
        self.assertEqual(node.skein("certificate", "ls", "-q"), "")

    def test_each_error_says_what_to_mend_until_the_authority_issues(self):
        node = self.node
        authority = Authority(self.lab, externalAccountBindingRequired=True, externalAccountMACKeys={"kid-1": HMAC})
        self.addCleanup(authority.close)
        node.docker("config", "create", "pebble-root", authority.own_root)
        self.put("create", "eab", "kid-1\n%s\n" % HMAC)
        for name, value, error in (("directory", authority.directory, "acme.roots"),
                                   ("roots", "pebble-root", "acme.agree-tos"), ("agree-tos", "on", "acme.binding"),
                                   ("binding", "eab", "the authority cannot")):
            node.skein("setting", "set", "acme." + name, value)
            self.wait_error(error)
        authority.point(SHOP, node.address)
        self.assertIn("issued by Pebble", node.skein("certificate", "renew", SHOP))
        self.wait_served(authority.root, certificate_of(node, SHOP))
        self.assertEqual(certificate_of(node, SHOP)["Status"]["State"], "valid")
        self.assertEqual(authority.orders_of(SHOP), 2)
        self.assertIn(SHOP, node.skein("certificate", "inspect", SHOP.upper()))
        node.docker("config", "rm", "pebble-root", status=1)
        self.assertIn("the setting acme.roots", node.stderr)

        node.skein("setting", "set", "acme.dns", "/bin/true", status=1)
        node.skein("setting", "set", "acme.email", "ops@example.com")
        node.docker("service", "update", "-d", "--label-add", "skein.http.host=*.example.test", "web")
        self.wait_error("a wildcard needs the challenge dns-01", "*.example.test")
        self.assertIn("Its certificate: a wildcard needs", node.skein("why", "any.example.test"))
        node.skein("setting", "set", "acme.dns", "hook")
        self.wait_error("install it on every manager", "*.example.test")
        self.install_hook(authority)
        node.skein("certificate", "renew", "*.example.test")
        self.wait_served(authority.root, certificate_of(node, "*.example.test"), "any.example.test")

        def calls():
            with open(self.programs + "/hook.calls", encoding="ascii") as file:
                return file.read()
        wait_until(lambda: calls() == "present _acme-challenge.example.test.\ncleanup _acme-challenge.example.test.\n",
                   calls)
        self.assertTrue(any(path.startswith("/my-account/") for path in authority.paths), "the address was sent")
        self.assertIn("skein_acme_account_problem 0", node.curl("http://127.0.0.1:9323/metrics")[1])
