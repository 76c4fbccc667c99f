"""Keys and certificates of a swarm in use: another root, locked managers, backups."""
import os
import subprocess
import time
import unittest

from lab import Lab, binary, wait_until

# Makes `openssl ca` sign a certificate with a life of a few seconds, which `openssl x509` cannot.
AUTHORITY = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
[names]
organizationName = supplied
organizationalUnitName = supplied
commonName = supplied
"""


class Authority:
    """A root of the user's: whoever has its key can make any certificate."""

    def __init__(self, folder):
        self.folder = folder
        os.mkdir(folder)
        for name, text in (("config", AUTHORITY), ("index", "")):
            with open(os.path.join(folder, name), "w", encoding="ascii") as file:
                file.write(text)
        self.openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=own "
                     "-keyout ca.key -out ca.crt")

    def path(self, name):
        return os.path.join(self.folder, name)

    def openssl(self, words):
        return subprocess.run(["openssl"] + words.split(), cwd=self.folder, capture_output=True, text=True,
                              check=True).stdout

    def replace_by_expired(self, certificates):
        """The same key and name, backdated as all are; its life is over when this returns."""
        crt, key = os.path.join(certificates, "swarm-node.crt"), os.path.join(certificates, "swarm-node.key")
        names = self.openssl("x509 -noout -subject -nameopt multiline,-align,-esc_msb -in " + crt)
        fields = dict(line.split(" = ") for line in names.replace("    ", "").splitlines()[1:])
        subject = "/O=%(organizationName)s/OU=%(organizationalUnitName)s/CN=%(commonName)s" % fields
        self.openssl("req -new -key %s -subj %s -out node.csr" % (key, subject))
        begin, end = [time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + ahead)) for ahead in (-3600, 2)]
        self.openssl("ca -batch -notext -config config -cert ca.crt -keyfile ca.key -in node.csr -startdate %s "
                     "-enddate %s -out %s" % (begin, end, crt))
        wait_until(lambda: time.strftime("%Y%m%d%H%M%SZ", time.gmtime()) > end, "it expires")


class IdentityTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_every_node_changes_over_to_another_root(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        old_root, old_token = one.docker("swarm", "ca"), one.docker("swarm", "join-token", "-q", "worker")
        said = one.docker("swarm", "ca", "--rotate", timeout=180)
        self.assertIn("desired root digest: sha256:", said)
        new_root = one.docker("swarm", "ca")
        self.assertNotEqual(new_root, old_root)
        self.assertTrue(said.endswith(new_root), said)
        for node in one.get("/v1.44/nodes"):
            self.assertEqual(node["Description"]["TLSInfo"]["TrustRoot"].strip(), new_root)
        self.assertFalse(one.get("/v1.44/swarm")["RootRotationInProgress"])
        three = self.lab.host().start()
        three.docker("swarm", "join", "--token", old_token, one.address + ":2377", status=1)
        three.join(one)
        wait_until(lambda: [row[0] for row in one.nodes().values()] == ["Ready"] * 3, "all are ready", 60)
        one.docker("swarm", "update", "--external-ca", "protocol=cfssl,url=https://ca.example", status=1)
        self.assertIn("external certificate authorities are not supported", one.stderr)
        self.assertEqual(two.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "active")

    def test_a_node_that_was_removed_before_a_rotation_stops_its_tasks(self):
        one, two, three = self.lab.swarm(managers=1, workers=2)
        one.create("web", "--mode", "global")
        one.wait_running("web", 3)
        two.kill()
        one.docker("node", "rm", "--force", two.name)
        one.docker("swarm", "ca", "--rotate", timeout=180)
        two.start()
        self.assertTrue(two.docker("ps", "-q"))
        wait_until(lambda: not two.docker("ps", "-q"), two.log, 60)
        self.assertIn("This node was removed", two.docker("info", "--format", "{{.Swarm.Error}}"))
        self.assertTrue(three.docker("ps", "-q"))

    def test_a_node_whose_certificate_expired_waits_for_an_operators_word(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        own = Authority(os.path.join(one.home, "own"))
        one.docker("swarm", "update", "--cert-expiry", "2h")
        one.docker("swarm", "ca", "--rotate", "--ca-cert", own.path("ca.crt"), "--ca-key", own.path("ca.key"),
                   timeout=180)
        node_id = two.docker("info", "--format", "{{.Swarm.NodeID}}")
        two.stop()
        certificates = os.path.join(two.data_root, "swarm", "certificates")
        own.replace_by_expired(certificates)
        two.start()
        wait_until(lambda: "has expired; run \"skein node readmit %s\"" % node_id in two.log(),
                   lambda: "it says what to do:\n" + two.log()[-3000:], 60)
        self.assertEqual(two.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "pending")
        wait_until(lambda: one.nodes()["node2"][0] == "Down", "it is out", 60)
        one.skein("node", "readmit", "node2")
        wait_until(lambda: one.nodes()["node2"][0] == "Ready", lambda: "it is in again:\n" + two.log()[-3000:], 60)
        self.assertEqual(two.docker("info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.NodeID}}"),
                         "active " + node_id)
        with open(os.path.join(certificates, "swarm-node.crt"), encoding="ascii") as crt:
            end = subprocess.run(["openssl", "x509", "-noout", "-enddate", "-dateopt", "iso_8601"], stdin=crt,
                                 capture_output=True, text=True, check=True).stdout.strip()
        left = time.mktime(time.strptime(end, "notAfter=%Y-%m-%d %H:%M:%SZ")) - time.mktime(time.gmtime())
        self.assertTrue(7200 - 300 < left <= 7200, "as long as the swarm says: %s" % end)

    def test_a_locked_manager_waits_for_its_key(self):
        one = self.lab.host().start()
        one.docker("swarm", "init", "--autolock", "--advertise-addr", one.address)
        one.docker("load", "-i", binary("whoami.tar"))
        first_key = one.docker("swarm", "unlock-key", "-q")
        self.assertRegex(first_key, r"^SWMKEY-1-\S{43}$")
        one.docker("swarm", "unlock-key", "--rotate", "-q")
        key = one.docker("swarm", "unlock-key", "-q")
        self.assertNotEqual(key, first_key)
        one.create("web")
        container = one.wait_running("web", 1, 60)[0]["Status"]["ContainerStatus"]
        one.kill()
        one.start()
        self.assertEqual(one.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "locked")
        one.docker("node", "ls", status=1)
        self.assertIn("Swarm is encrypted and needs to be unlocked before it can be used", one.stderr)
        one.docker("swarm", "leave", status=1)
        self.assertIn("Swarm is encrypted and locked. Please unlock it first", one.stderr)
        os.kill(container["PID"], 0)  # its containers run on
        self.assertEqual(self.unlock(one, "nonsense"), (400, "invalid key string"))
        self.assertEqual(self.unlock(one, first_key), (401, "swarm could not be unlocked: invalid key provided"))
        self.assertEqual(self.unlock(one, key)[0], 200)
        self.assertEqual(self.unlock(one, key), (409, "swarm is not locked"))
        self.assertEqual(one.wait_running("web", 1, 60)[0]["Status"]["ContainerStatus"], container)
        one.docker("swarm", "update", "--autolock=false")
        one.kill()
        one.start()
        self.assertEqual(one.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "active")

    @staticmethod
    def unlock(daemon, key):
        status, answer = daemon.http("POST", "/v1.44/swarm/unlock", {"UnlockKey": key}, 60)
        return status, answer["message"] if isinstance(answer, dict) else answer

    def test_a_manager_comes_back_from_its_backup(self):
        one, two = self.lab.host().start(), self.lab.host().start()
        one.docker("swarm", "init", "--advertise-addr", one.address)
        for each in (one, two):
            each.docker("load", "-i", binary("whoami.tar"))
        one.docker("config", "create", "kept", __file__)
        one.create("web", "--replicas", "2", "--publish", "8080:80")
        one.wait_running("web", 2, 60)
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        one.skein("backup", file, status=1)  # it would be overwritten
        one.docker("config", "create", "later", __file__)
        one.kill()  # the machine is lost
        self.assertIn("is the only manager", two.skein("restore", "--advertise-addr", two.address, file))
        self.assertEqual(two.docker("config", "ls", "--format", "{{.Name}}"), "kept")
        two.wait_running("web", 2, 90)  # they run again, where nothing of them was
        wait_until(lambda: two.curl("http://127.0.0.1:8080/health") == (0, "ok\n"), "their port answers", 60)
        two.docker("config", "create", "new", __file__)
        two.skein("restore", file, status=1)  # it is part of a swarm
