"""Managers archive and drop old records; the past that is left, heads from before, and the archive stay usable."""
import ctypes
import glob
import hashlib
import json
import os
import shutil
import struct
import subprocess
import unittest

from lab import Lab, binary, wait_until

RECORDS = 23000
DROPPED = 3 * 4096  # the newest 10,000 records stay
ARCHIVE = "/proc/self/cwd/archive"  # each daemon runs in a folder of its own, so each has its own archive


def unzstd(frame):
    out = ctypes.create_string_buffer(4 << 20)
    size = ctypes.CDLL("libzstd.so.1").ZSTD_decompress(out, ctypes.c_size_t(len(out)), frame,
                                                       ctypes.c_size_t(len(frame)))
    assert size > 0
    return out.raw[:size]


def read_archive_file(path):
    """Follows docs/dev/design/archive.md. -> (index before the first record, the bytes of the records)"""
    with open(path, "rb") as file:
        data = file.read()
    assert data[:16] == b"skein archive 1\n"
    before, = struct.unpack_from("<Q", data, 16)
    state_size, id_size = struct.unpack_from("<QI", data, 128)
    at, checked, content = 140 + id_size + 32 * bin(before).count("1"), 0, b""
    while True:
        assert hashlib.sha256(data[checked:at]).digest() == data[at:at + 32]
        checked, at = at, at + 32
        if at == len(data):
            break
        size, = struct.unpack_from("<I", data, at)
        content += unzstd(data[at + 4:at + 4 + size])
        at += 4 + size
    records, digest, at = [], data[40:72], state_size
    while at < len(content):
        size, = struct.unpack_from("<I", content, at)
        records.append(content[at + 4:at + 4 + size])
        digest = hashlib.sha256(digest + records[-1]).digest()
        at += 4 + size
    assert digest == data[96:128]
    return before, records


def log_of(node):
    return json.loads(node.skein("info", "--format", "{{json .Swarm.Log}}"))


def wait_for_drop(node):
    wait_until(lambda: "the log begins with record %d" % (DROPPED + 1) in node.log(), node.log, 90)


class RetentionTest(unittest.TestCase):
    @classmethod
    def host(cls):
        node = cls.lab.host(flags=["--metrics-addr", "127.0.0.1:9323"])
        node.wrapper = ["env", "-C", node.home]
        return node.start()

    @classmethod
    def save(cls, name, text):
        path = os.path.join(cls.first.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text + "\n")
        return path

    @classmethod
    def questions(cls, at):
        return [("service", "ps", "service7", "--at", str(at), "--format", "{{.ID}} {{.Name}} {{.DesiredState}}"),
                ("service", "ls", "--at", str(at)), ("node", "inspect", "worker3", "--at", str(at)),
                ("log", "tail", "--from", str(at + 1), "--to", str(at + 300), "--format", "json")]

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.first, cls.failing, cls.away = cls.host(), cls.host(), cls.host()
        cls.first.docker("swarm", "init", "--advertise-addr", cls.first.address)
        cls.first.create("db", "--replicas", "0", "--env", "PASSWORD=swordfish")
        for node in (cls.failing, cls.away):
            node.join(cls.first, "manager")
        wait_until(lambda: [state[2] for state in cls.first.nodes().values()].count("Reachable") == 2, cls.first.log)
        cls.old_head = cls.save("old.head", cls.first.skein("log", "head"))
        for node in (cls.away, cls.failing, cls.first):
            node.kill()
        subprocess.run([binary("long_log"), cls.first.data_root + "/swarm", str(RECORDS)], check=True)
        cls.first.start()
        cls.failing.start()
        wait_until(lambda: cls.first.http("GET", "/v1.44/swarm")[0] == 200, cls.first.log, 60)
        os.mkdir(cls.first.home + "/archive")
        cls.first.skein("setting", "set", "log.archive", ARCHIVE)
        cls.answers = {question: cls.first.skein(*question) for at in (5000, DROPPED) for question in cls.questions(at)}
        cls.size_before = log_of(cls.first)
        cls.first.skein("setting", "set", "log.keep-age", "1s")
        cls.new_head = cls.save("new.head", cls.first.skein("log", "head"))
        wait_for_drop(cls.first)
        wait_until(lambda: log_of(cls.failing)["Error"], cls.failing.log)
        wait_until(lambda: any(cls.failing.name in line and "cannot find the archive" in line
                               for line in cls.first.skein("status", status=None).splitlines()), "status names it")
        cls.while_failing = (log_of(cls.failing), cls.failing.skein("doctor", status=1),
                             cls.failing.curl("http://127.0.0.1:9323/metrics")[1])
        os.mkdir(cls.failing.home + "/archive")
        for node in (cls.failing, cls.first):  # the leader has the old records in its memory
            node.kill()
            node.start()
        wait_for_drop(cls.failing)
        cls.away.start()
        wait_for_drop(cls.away)
        cls.managers = (cls.first, cls.failing, cls.away)
        cls.archive = cls.first.home + "/archive"

    def offline(self, *arguments, status=0):
        done = subprocess.run([binary("skein"), "-H", "unix:///nonexistent", *arguments], capture_output=True,
                              text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout.strip() if status == 0 else done.stderr

    def test_info_and_df_show_the_size(self):
        log = log_of(self.first)
        self.assertEqual((log["FirstIndex"], log["Archive"], log["Error"]), (DROPPED + 1, ARCHIVE, ""))
        self.assertLess(log["RecordsPerDay"], 2 * RECORDS, "the cluster is younger than a day")
        self.assertGreater(min(log["RecordsPerDay"], log["BytesPerDay"]), 0)
        self.assertLess(log["UsedBytes"], self.size_before["UsedBytes"])
        files = glob.glob(self.first.data_root + "/swarm/log/*") + glob.glob(self.first.data_root + "/swarm/history/*")
        self.assertAlmostEqual(log["FileBytes"], sum(map(os.path.getsize, files)), delta=500000)
        self.assertIn("First Index: %d" % (DROPPED + 1), self.first.skein("info"))
        self.assertRegex(self.first.skein("system", "df"), r"Event Log +\d+ .*\n\n.* grows by about")

    def test_a_manager_whose_archive_fails_keeps_the_records_until_it_has_archived_them(self):
        log, doctor, metrics = self.while_failing
        self.assertEqual((log["FirstIndex"], log["StoredFirstIndex"]), (DROPPED + 1, 1))
        self.assertIn("cannot archive or drop old records: cannot find the archive " + ARCHIVE, doctor)
        self.assertIn("skein_log_retention_failing 1", metrics)
        self.assertIn("Records 1 to %d verified" % DROPPED,
                      self.offline("log", "verify", "--archive", self.failing.home + "/archive"))

    def test_all_managers_tell_the_past_from_the_beginning_on(self):
        for node in self.managers:
            for question in self.questions(DROPPED):
                self.assertEqual(node.skein(*question), self.answers[question], question)
            self.assertIn("equals the live state", node.skein("log", "replay"))
            self.assertIn("the records give the same state", node.skein("log", "verify", "--deep"))
        self.assertIn("service7", self.away.skein("diff", "--from", str(DROPPED), status=2))
        self.assertRegex(self.away.skein("why", "db"), r"^db runs \d+ of \d+ tasks")
        lines = self.first.skein("log", "tail", "--to", str(DROPPED + 1), "--format", "json").splitlines()
        self.assertEqual(json.loads(lines[0])["index"], DROPPED + 1)
        self.first.docker("events", "--since", "1", "--until", "0s")

    def test_questions_and_cursors_before_the_beginning_are_refused(self):
        refusal = r"the log begins with record %d; .* archive %s has the records 1 to %d" % (
            DROPPED + 1, ARCHIVE, DROPPED)
        for question in (("service", "ls", "--at", str(DROPPED - 1)), ("service", "ls", "--at", "24h"),
                         ("log", "tail", "--from", str(DROPPED)), ("log", "tail", "--since", "24h", "--follow"),
                         ("log", "tail", "--from", "5", "--filter", "type=ServiceCreated", "--format", "json-v2"),
                         ("log", "show", "5"), ("log", "prove", "5"), ("diff", "--from", "5"),
                         ("log", "report", "--since", "24h"), ("log", "report", "--to", "5"),
                         ("log", "tail", "--to", str(DROPPED)), ("log", "tail", "--to", "5", "--format", "json-v2")):
            with self.subTest(question):
                self.assertRaises(AssertionError, self.first.skein, *question)
                self.assertEqual(self.first.skein(*question, status=None), "")
                self.assertRegex(self.first.stderr, refusal)
        self.first.skein("log", "tail", "--filter", "type=ServiceCreated")
        self.assertIn("the log begins with record %d" % (DROPPED + 1), self.first.stderr)
        for path in ("/skein/v2/log?from=5", "/skein/v2/log?follow=1&after=5.0"):
            with self.subTest(path):
                status, body = self.first.http("GET", path, raw=True)
                self.assertEqual(status, 404)
                self.assertRegex(str(body), refusal)

    def test_an_object_whose_records_are_dropped_has_no_claim_and_nothing_to_revert(self):
        self.first.skein("log", "prove", "db", status=1)
        self.assertIn("an archive may have them", self.first.stderr)
        self.first.skein("revert", "--service", "db", "--plan", status=1)
        self.assertIn("records before %d were dropped" % (DROPPED + 1), self.first.stderr)

    def test_an_erasure_says_that_dropped_records_were_not_searched(self):
        self.first.skein("log", "erase", "--service", "db", "--dry-run", status=None)
        self.assertIn("the records before %d were dropped, and were not searched" % (DROPPED + 1), self.first.stderr)

    def test_heads_from_before_still_verify(self):
        for node in self.managers:  # the one that was away has no archive, and has never had most dropped records
            claim = node.skein("log", "prove", str(DROPPED + 1), "--head", self.old_head, "--head", self.new_head)
            checked = self.offline("log", "check", self.save("claim", claim), "--head", self.old_head)
            self.assertIn("records of your head are unchanged", checked)

    def test_the_archive_is_verified_against_heads(self):
        verify = ("log", "verify", "--archive", self.archive)
        with open(self.old_head, encoding="utf-8") as file:
            origin, size, root, rest = file.read().split("\n", 3)
        for heads in (["--head", self.old_head], ["--head", self.old_head, "--head", self.new_head]):
            self.assertIn("NOT PROVEN: no head covers the records %d to %d" % (int(size) + 1, DROPPED),
                          self.offline(*verify, *heads, status=1))
        other = self.save("other.head", "\n".join([origin, str(int(size) + 1), root, rest.rstrip("\n")]))
        self.assertIn("NOT PROVEN: the records up to", self.offline(*verify, "--head", other, status=1))
        self.assertIn("give a claim", self.offline(*verify, "--head", self.new_head, status=1))
        claim = self.save("claim", self.first.skein("log", "prove", str(RECORDS), "--head", self.new_head))
        self.assertIn("Records 1 to %d are those of your head" % DROPPED,
                      self.offline(*verify, "--head", self.new_head, "--claim", claim))

    def test_the_archive_answers_without_a_daemon(self):
        for question in self.questions(5000):
            self.assertEqual(self.offline("--archive", self.archive, *question), self.answers[question], question)
        self.assertIn("%d records" % DROPPED, self.offline("log", "replay", "--archive", self.archive))
        self.assertNotIn("swordfish", self.offline("log", "tail", "--format", "json", "--archive", self.archive))
        self.assertIn("PASSWORD=hidden:", self.offline("service", "inspect", "db", "--archive", self.archive))
        self.assertIn("the archive ends with record %d" % DROPPED,
                      self.offline("service", "ls", "--at", "1s", "--archive", self.archive, status=1))
        self.assertIn("cannot read an archive", self.offline("--archive", self.archive, "service", "rm", "db",
                                                             status=125))

    def test_the_files_are_as_documented_and_damage_is_named(self):
        copy = shutil.copytree(self.archive, self.first.home + "/copy")
        paths = sorted(glob.glob(copy + "/*/*"))
        files = [read_archive_file(path) for path in paths]
        self.assertEqual([(before, len(records)) for before, records in files], [(n * 4096, 4096) for n in range(3)])
        self.assertNotIn(b"swordfish", b"".join(files[0][1]))
        self.assertEqual({os.stat(path).st_mode & 0o777 for path in paths}, {0o600})
        os.truncate(paths[1], os.path.getsize(paths[1]) - 1)
        self.assertIn(paths[1] + ": it is damaged", self.offline("log", "verify", "--archive", copy, status=1))
        os.remove(paths[1])
        self.assertIn("lacks the records 4097 to 8192", self.offline("log", "verify", "--archive", copy, status=1))
        self.assertIn("copy the files before that place",
                      self.offline("service", "ls", "--at", "100", "--archive", copy, status=1))

    def test_a_restored_backup_begins_where_the_log_began(self):
        backup = self.first.home + "/backup.tar"
        self.first.skein("backup", backup)
        restored = self.lab.daemon("restored").start()
        restored.skein("restore", "--drill", "--advertise-addr", "127.0.0.1", backup)
        question = self.questions(DROPPED)[0]
        self.assertEqual(restored.skein(*question), self.answers[question])
        self.assertIn("the records give the same state", restored.skein("log", "verify", "--deep"))
        claim = json.loads(restored.skein("log", "prove", str(DROPPED + 1), "--head", self.old_head))
        with open(self.old_head, encoding="utf-8") as file:
            self.assertIn(int(file.read().split("\n")[1]), [int(head["size"]) for head in claim["older_heads"]])

        for number in range(DROPPED + 4096 + 10000 - RECORDS):  # until a further drop is due
            self.assertEqual(restored.http("POST", "/configs/create", {"Name": "c%d" % number, "Data": "eA=="})[0], 201)
        wait_until(lambda: "must not write to the archive" in restored.skein("info", status=None), restored.log)


if __name__ == "__main__":
    unittest.main()
