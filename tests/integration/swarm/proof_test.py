"""Signed heads and claims, checked by an RFC 9162 tree and by OpenSSL; a log with a damaged page under its daemon."""
import base64
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest

from lab import Lab, binary, wait_until
from lmdb_file import flip_byte, flip_page_of, flip_value, places_of_entry
from witness import Witness

NOBODY = "unix:///nowhere/control.sock"


def sha256(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def root(leaves):
    """RFC 9162, 2.1.1, word for word."""
    if len(leaves) < 2:
        return sha256(b"\0", leaves[0]) if leaves else sha256()
    split = 1
    while split * 2 < len(leaves):
        split *= 2
    return sha256(b"\1", root(leaves[:split]), root(leaves[split:]))


def parts_of(note):
    """-> (text, {name: signature without its key id})."""
    text, signatures = note.split("\n\n")
    lines = [line.split(" ") for line in signatures.strip().splitlines()]
    return text + "\n", {name: base64.b64decode(signature)[4:] for _, name, signature in lines}


class ProofTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.managers = cls.lab.swarm(managers=3)
        cls.node = cls.managers[0]
        cls.head_file = cls.node.home + "/head.txt"
        cls.write(cls.head_file, wait_until(cls.full_head, "all three managers sign"))

    @classmethod
    def full_head(cls):
        head = cls.node.skein("log", "head") + "\n"
        return head if len(parts_of(head)[1]) == 4 else None

    @staticmethod
    def write(path, text):
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)

    def check(self, claim, *flags):
        """Where no daemon is. -> (exit code, all that it says)"""
        path = self.node.home + "/claim.json"
        self.write(path, claim)
        done = subprocess.run([binary("skein"), "log", "check", *flags, path], env={"SKEIN_HOST": NOBODY}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        return done.returncode, done.stdout

    def test_the_signed_root_is_that_of_an_independent_tree(self):
        text, _ = parts_of(self.node.skein("log", "head"))
        _, size, signed = text.splitlines()
        digests = [json.loads(self.node.skein("log", "show", str(index)))["digest"] for index in
                   range(1, int(size) + 1)]
        self.assertEqual(root([bytes.fromhex(digest) for digest in digests]), base64.b64decode(signed))

    def test_openssl_verifies_what_the_managers_sign(self):
        with open(self.head_file, encoding="utf-8") as file:
            text, signatures = parts_of(file.read())
        keys = [line.split("+", 2) for line in self.node.skein("log", "head", "--keys").splitlines()]
        verified = set()
        for name, _, key in keys:
            kind, key = base64.b64decode(key)[0], base64.b64decode(key)[1:]
            signature, signed = signatures[name], text.encode()
            if kind == 4:
                signed = b"cosignature/v1\ntime %d\n" % int.from_bytes(signature[:8], "big") + signed
                signature = signature[8:]
            if self.openssl_verifies(key, signed, signature):
                verified.add(name)
        self.assertEqual(verified, set(signatures))

    def openssl_verifies(self, key, signed, signature):
        files = {"key": bytes.fromhex("302a300506032b6570032100") + key, "signed": signed, "signature": signature}
        for name, content in files.items():
            with open(os.path.join(self.node.home, name), "wb") as file:
                file.write(content)
        done = subprocess.run(["openssl", "pkeyutl", "-verify", "-pubin", "-keyform", "DER", "-inkey", "key", "-rawin",
                               "-in", "signed", "-sigfile", "signature"], cwd=self.node.home, capture_output=True,
                              check=False)
        return done.returncode == 0

    def test_a_claim_is_checked_where_no_daemon_is(self):
        self.node.create("audited", "--replicas", "1")
        task = self.node.wait_running("audited", 1)[0]["ID"]
        for claimed, shown in (("audited", "CreateService"), (task, "TaskCreated"), ("1", "TermStarted")):
            claim = self.managers[1].skein("log", "prove", "--head", self.head_file, claimed)
            status, said = self.check(claim, "--head", self.head_file)
            self.assertEqual(status, 0, said)
            self.assertIn("3 of 3 managers have signed", said)
            self.assertIn("records of your head are unchanged", said)
            self.assertIn(shown, said)
        status, said = self.check(claim)
        self.assertEqual(status, 0, said)
        self.assertIn("keys come from the claim itself", said)
        changed = json.loads(claim)
        record = bytearray(base64.b64decode(changed["records"][0]["record"]))
        record[-1] ^= 1
        changed["records"][0]["record"] = base64.b64encode(record).decode()
        status, said = self.check(json.dumps(changed), "--head", self.head_file)
        self.assertEqual(status, 1)
        self.assertIn("NOT PROVEN", said)

    def test_heads_and_claims_may_be_saved_as_on_windows(self):
        head, claim = self.node.home + "/saved-head.txt", self.node.home + "/saved-claim.json"
        for encoding, line_end in (("utf-8", "\n"), ("utf-8", "\r\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")):
            with open(head, "w", encoding=encoding, newline=line_end) as file:
                file.write(self.node.skein("log", "head"))  # without its last line end
            with open(claim, "w", encoding=encoding, newline=line_end) as file:
                file.write(self.node.skein("log", "prove", "--head", head, "1"))
            self.assertIn("records of your head are unchanged", self.node.skein("log", "check", "--head", head, claim))

    def test_two_of_three_managers_are_enough_and_one_is_not(self):
        self.managers[2].kill()
        claim = self.node.skein("log", "prove", "1")
        self.assertIn("2 of 3 managers have signed", self.check(claim, "--head", self.head_file)[1])
        self.managers[2].start()
        wait_until(self.full_head, "the third one signs again")


class WitnessTest(unittest.TestCase):
    def test_heads_reach_a_webhook_and_a_witness_that_verifies_them(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon()
        witness = Witness("/run/netns/" + node.netns)
        self.addCleanup(witness.close)
        node.flags += ["--log-head-url", witness.url + "/hook", "--log-head-url", witness.url + "/add-checkpoint"]
        node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        first = node.skein("log", "head")
        wait_until(lambda: witness.seen.size and witness.hooked, "the witness and the webhook have a head")
        node.http("POST", "/v1.44/configs/create", {"Name": "one", "Data": "eA=="})
        node.stop()
        node.start()  # forgets what the witness has seen
        second = node.skein("log", "head")
        size = int(second.splitlines()[1])
        wait_until(lambda: witness.seen.size == size, "the witness has the second head")
        wait_until(lambda: len(witness.hooked) >= 2, "the webhook, which is called after the witness, has it too")
        self.assertEqual([text.strip() for text in witness.hooked], [first.strip(), second.strip()])

    def test_the_signature_of_a_witness_is_verified_and_is_a_part_of_heads_and_claims(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon()
        witness = Witness("/run/netns/" + node.netns)
        self.addCleanup(witness.close)
        known, unknown = witness.signers
        heads, claim = node.home + "/heads", node.home + "/claim"
        node.flags += ["--log-head-url", witness.url + "/add-checkpoint", "--log-witness-key", known.key,
                       "--log-head-file", heads]
        node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")

        def witnessed(path, *command):
            """A command waits only some seconds for the witness."""
            with open(path, "w", encoding="utf-8") as file:
                file.write(text := node.skein("log", *command) + "\n")
            return known.name in text and text

        held = node.home + "/held"
        self.assertNotIn(unknown.name, wait_until(lambda: witnessed(held, "head"), "a head with the signature"))
        with open(heads, encoding="utf-8") as file:
            self.assertIn(known.name, file.read())
        node.http("POST", "/v1.44/configs/create", {"Name": "one", "Data": "eA=="})
        wait_until(lambda: witnessed(claim, "prove", "--head", held, "1"), "a claim with the signature")
        self.assertIn("The witness %s has signed" % known.name,
                      node.skein("log", "check", "--head", held, "--witness", known.key, claim))
        self.assertIn("give --witness KEY", node.skein("log", "check", claim))
        node.skein("log", "check", "--witness", unknown.key, claim, status=1)
        self.assertIn("NOT PROVEN: the head has no valid signature of the witness " + unknown.name, node.stderr)

        witness.signs_other_text = True
        node.http("POST", "/v1.44/configs/create", {"Name": "two", "Data": "eA=="})
        self.assertNotIn(known.name, node.skein("log", "head"))
        wait_until(lambda: "the signature of %s is not valid" % known.name in node.log(), "the daemon says why")


class RepairTest(unittest.TestCase):
    def test_a_manager_replaces_its_damaged_records_by_copies_of_another(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        nodes = lab.swarm(managers=3)
        for number in range(20):
            nodes[0].http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})
        nodes[2].stop()  # all records are in the database then
        nodes[2].start()
        for number in (5, 6, 9):
            flip_value(nodes[2].data_root + "/swarm/log/data.mdb", b"log", number)
        nodes[2].skein("log", "verify", status=1)
        self.assertIn("damaged at record 5", nodes[2].stderr)
        self.assertIn("--repair", nodes[2].stderr)
        said = nodes[2].skein("log", "verify", "--repair")
        self.assertIn("3 damaged records were replaced", said)
        self.assertIn("the chain is intact", nodes[2].skein("log", "verify", "--deep"))
        flip_page_of(nodes[2].data_root + "/swarm/log/data.mdb", b"log", 5)
        nodes[2].skein("log", "verify", "--repair", status=1)
        demote, info, promote = re.findall(r'"(?:docker|skein) ([^"]*)"', nodes[2].stderr)
        nodes[0].skein(*demote.split())
        wait_until(lambda: "Is Manager: false" in nodes[2].docker(info), nodes[2].log)
        nodes[0].skein(*promote.split())
        wait_until(lambda: nodes[2].http("GET", "/v1.44/nodes")[0] == 200, nodes[2].log)
        self.assertIn("the chain is intact", nodes[2].skein("log", "verify", "--deep"))
        self.assertEqual(nodes[2].skein("log", "show", "5"), nodes[0].skein("log", "show", "5"))


class DamagedPageTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.heads = self.lab.daemon().home + "/heads"
        self.node = self.lab.daemons[0]
        self.node.flags += ["--log-head-file", self.heads]
        self.node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")

    def test_a_damaged_page_header_is_named_and_the_daemon_goes_on(self):
        for number in range(60):
            status, _ = self.node.http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})
            self.assertEqual(status, 201)
        self.assertIn("payloads and", self.node.skein("log", "verify", "--deep"))
        head = self.node.skein("log", "head")
        with open(self.heads, encoding="utf-8") as file:
            self.assertEqual(file.read().strip(), head)
        self.node.stop()  # all records are in the database then
        self.node.start()
        data = self.node.data_root + "/swarm/log/data.mdb"
        place = flip_page_of(data, b"log", 5)
        self.node.skein("log", "verify", status=1)
        self.assertRegex(self.node.stderr, r"damaged at record \d+")
        self.node.skein("log", "head", status=1)
        self.assertTrue(self.node.runs())
        self.assertEqual(self.node.http("POST", "/v1.44/configs/create", {"Name": "after", "Data": "eA=="})[0], 201)
        flip_byte(data, place)
        self.assertIn("the chain is intact", self.node.skein("log", "verify"))

    def test_a_repair_of_a_damaged_page_succeeds_or_says_what_to_do(self):
        for number in range(60):
            self.node.http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})
        self.node.stop()
        intact, copy = self.node.data_root + "/swarm", self.node.home + "/copy"
        for place in places_of_entry(intact + "/log/data.mdb", b"log", 30):
            with self.subTest(place):
                shutil.rmtree(copy, ignore_errors=True)
                subprocess.run(["cp", "-a", intact, copy], check=True)
                flip_byte(copy + "/log/data.mdb", place)
                done = subprocess.run([binary("skein"), "log", "verify", "--deep", "--repair", "--data-root", copy,
                                       "--from", intact], capture_output=True, text=True, timeout=60, check=False)
                self.assertIn(done.returncode, (0, 1), done)
                self.assertRegex(done.stdout + done.stderr, "restore.* a backup" if done.returncode else "is intact")
                self.assertNotRegex(done.stderr, "--repair|has crashed")


if __name__ == "__main__":
    unittest.main()
