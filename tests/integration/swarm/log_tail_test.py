"""`skein log tail` names the cause when retention drops the records that it has not read yet."""
import os
import subprocess
import unittest

from lab import Lab, binary, wait_until

RECORDS = 19000  # the newest 10,000 stay


class OvertakenTailTest(unittest.TestCase):
    def test_lines_of_json_end_with_the_cause(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon().start().swarm()
        node.stop()
        subprocess.run([binary("long_log"), node.data_root + "/swarm", str(RECORDS)], check=True)
        node.start()
        wait_until(lambda: node.http("GET", "/v1.44/swarm")[0] == 200, "the manager answers")
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % node.exec_root)
        readers = []
        for flags in ([], ["-f"]):
            reader = subprocess.Popen([binary("skein"), "log", "tail", "--format", "json-v2", *flags], env=environment,
                                      stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            self.addCleanup(reader.wait)
            self.addCleanup(reader.kill)
            assert reader.stdout
            reader.stdout.readline()  # it has begun, and blocks when the pipe is full
            readers.append(reader)
        node.skein("setting", "set", "log.keep-age", "1s")
        wait_until(lambda: node.http("GET", "/skein/v2/log?from=8000&to=8000", raw=True)[0] == 404,
                   "the records are dropped", 60)
        for reader in readers:
            _, said = reader.communicate(timeout=60)
            self.assertEqual(reader.returncode, 1, said)
            self.assertIn("were dropped", said)
            self.assertNotIn("it has stopped", said)


if __name__ == "__main__":
    unittest.main()
