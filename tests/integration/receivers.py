"""Receivers of alarms on a machine of the lab: Debian's Alertmanager, an SMTP server, and a web server that records."""
import email
import email.policy
import glob
import http.server
import json
import subprocess
import tempfile
import threading
import time

from lab import wait_until
from route_lab import Client, in_namespace
from two_networks import connects

KEY = "0123456789abcdef0123456789abcdef"
ALERTMANAGER = """route: {receiver: hook, group_by: [alarm], group_wait: 0s, group_interval: 1s}
receivers: [{name: hook, webhook_configs: [{url: "http://%s:8000/from-alertmanager"}]}]
"""
MAIL_WITH_LOGIN = """
import signal, ssl, sys
from aiosmtpd import controller, handlers, smtp
address, folder, user, password = sys.argv[1:]
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(folder + "/mail.pem", folder + "/mail.key")
controller.Controller(
    handlers.Mailbox(folder + "/mail"), hostname=address, port=2587, server_hostname="mail.test", tls_context=tls,
    require_starttls=True, auth_required=True, ready_timeout=60,
    authenticator=lambda *given: smtp.AuthResult(success=tuple(given[-1]) == (user.encode(), password.encode()))
).start()
signal.pause()
"""


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        refuses = self.path in self.server.refused
        if not refuses:
            self.server.requests.append((self.path, time.monotonic(), self.headers, body))
        self.send_response(500 if refuses else 200)
        self.end_headers()

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    def server_bind(self):  # without the look-up of its own name
        self.socket.bind(self.server_address)


class Receivers:
    def __init__(self, case, lab):
        self.case, self.netns = case, lab.outside()
        self.address = Client(self.netns).address
        self.folder = case.enterContext(tempfile.TemporaryDirectory(prefix="skein-receivers-"))
        self.web = in_namespace(self.netns, lambda: Server((self.address, 8000), Recorder))
        self.web.requests, self.web.refused = [], set()
        threading.Thread(target=self.web.serve_forever, daemon=True).start()
        case.addCleanup(lambda: (self.web.shutdown(), self.web.server_close()))

    def url(self, path):
        return "http://%s:8000%s" % (self.address, path)

    def start(self, port, *command):
        process = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.netns, *command], stderr=subprocess.DEVNULL)
        self.case.addCleanup(lambda: (process.kill(), process.wait()))
        wait_until(lambda: connects(self.netns, self.address, port), command[0] + " listens", 60)

    def alertmanager(self):
        with open(self.folder + "/alertmanager.yml", "w", encoding="ascii") as file:
            file.write(ALERTMANAGER % self.address)
        self.start(9093, "prometheus-alertmanager", "--config.file", file.name, "--storage.path", self.folder,
                   "--cluster.listen-address=", "--web.listen-address", self.address + ":9093")
        return "http://%s:9093" % self.address

    def mail_server(self):
        self.start(2525, "/usr/bin/python3", "-m", "aiosmtpd", "-n", "-l", self.address + ":2525", "-c",
                   "aiosmtpd.handlers.Mailbox", self.folder + "/mail")
        return "%s:2525?from=skein@shop.test&to=ops@shop.test,dev+ops@shop.test" % self.address

    def mail_server_with_login(self, user, password):
        """It demands STARTTLS. -> (its address, the file of its self-signed certificate)"""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=mail.test", "-addext",
                        "subjectAltName=IP:" + self.address, "-keyout", "mail.key", "-out", "mail.pem"],
                       cwd=self.folder, check=True, capture_output=True)
        self.start(2587, "/usr/bin/python3", "-c", MAIL_WITH_LOGIN, self.address, self.folder, user, password)
        return "%s:2587?from=skein@shop.test&to=ops@shop.test" % self.address, self.folder + "/mail.pem"

    def got(self, path):
        """-> [(headers, body)]"""
        return [(headers, body) for where, _, headers, body in self.web.requests if where == path]

    def documents(self, path):
        return [json.loads(body) for _, body in self.got(path)]

    def alarms(self, path="/hook"):
        """What a webhook has got, each with the time of its arrival."""
        return [dict(alarm, arrived=when) for where, when, _, body in self.web.requests if where == path
                for alarm in json.loads(body)["alarms"]]

    def mails(self):
        found = []
        for path in glob.glob(self.folder + "/mail/new/*"):
            with open(path, "rb") as file:
                found.append(email.message_from_binary_file(file, policy=email.policy.default))
        return found
