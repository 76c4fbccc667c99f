"""What restic is told, and what users learn of its failures, with a server that refuses."""
import base64
import http.server
import subprocess
import threading
import unittest
from pathlib import Path

from backup_steps import use_repository
from lab import Lab, wait_until
from route_lab import in_namespace


class Refusing(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.command, self.path, self.headers["Authorization"]))
        self.server.may_answer.wait(60)
        status, code = (404, "NoSuchBucket") if "missing" in self.path else (403, "InvalidAccessKeyId")
        text = "The specified bucket does not exist" if status == 404 else "The Access Key Id is unknown"
        body = ("<Error><Code>%s</Code><Message>%s</Message></Error>" % (code, text)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    do_HEAD = do_PUT = do_GET

    def log_message(self, *_):
        pass


class RepositoryFaultsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon()
        self.node.wrapper = ["choom", "-n", "100", "--"]
        self.node.start().swarm()
        self.server = in_namespace(self.node.netns,
                                   lambda: http.server.ThreadingHTTPServer(("127.0.0.1", 8000), Refusing))
        self.server.requests, self.server.may_answer = [], threading.Event()
        self.server.may_answer.set()
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)

    def failure(self, name, lines):
        use_repository(self.node, name, lines)
        self.node.skein("backup", "--now", status=1)
        self.assertNotIn("message_type", self.node.stderr)
        return self.node.stderr

    def test_the_cause_is_named_and_a_missing_bucket_is_created(self):
        keys = "\nAWS_ACCESS_KEY_ID=some-key\nAWS_SECRET_ACCESS_KEY=some-secret"
        self.assertIn("connection refused", self.failure("closed", "RESTIC_REPOSITORY=rest:http://127.0.0.1:9/a"))
        self.assertRegex(self.failure("keys", "RESTIC_REPOSITORY=s3:http://127.0.0.1:8000/bucket" + keys), "Access")
        self.failure("bucket", "RESTIC_REPOSITORY=s3:http://127.0.0.1:8000/missing" + keys)
        self.assertIn(("PUT", "/missing/"), [each[:2] for each in self.server.requests])

    def test_a_rest_server_gets_the_login(self):
        said = self.failure("rest", "RESTIC_REPOSITORY=rest:http://127.0.0.1:8000/a\nRESTIC_REST_USERNAME=ana\n"
                            "RESTIC_REST_PASSWORD='p@ss/w:rd #1'")
        self.assertEqual(self.server.requests[0][2], "Basic " + base64.b64encode(b"ana:p@ss/w:rd #1").decode())
        self.assertNotRegex(said + self.node.log(), "p(@|%40)ss")

    def test_restic_does_not_inherit_the_daemons_rank_for_lack_of_memory(self):
        self.server.may_answer.clear()
        use_repository(self.node, "slow", "RESTIC_REPOSITORY=rest:http://127.0.0.1:8000/a")
        backup = threading.Thread(target=self.node.skein, args=("backup", "--now"), kwargs={"status": 1})
        backup.start()
        self.addCleanup(backup.join)
        self.addCleanup(self.server.may_answer.set)
        wait_until(lambda: self.server.requests, "restic asks")
        pid = subprocess.check_output(["pgrep", "-P", str(self.node.process.pid), "restic"], text=True).strip()
        self.assertEqual(Path("/proc", pid, "oom_score_adj").read_text(), "0\n")


if __name__ == "__main__":
    unittest.main()
