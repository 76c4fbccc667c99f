"""A browser as a person has it: Debian's Chromium, driven by its WebDriver inside a daemon's network namespace."""
import json
import subprocess

PORT = 9515  # of the driver, in that namespace


class Browser:
    def __init__(self, node):
        self._node = node
        self._driver = subprocess.Popen(["nsenter", "--net=/run/netns/" + node.netns, "chromedriver", f"--port={PORT}"],
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        options = {"args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--window-size=1280,900",
                            "--user-data-dir=" + node.home + "/browser"]}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"},
                  "acceptInsecureCerts": True}  # those of the test's own authority
        self._session = ""
        self._session = "/session/" + self._call("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})[
            "sessionId"]

    def close(self):
        self._call("DELETE", "")
        self._driver.terminate()
        self._driver.wait()

    def _call(self, method, path, body=None):
        status, answer = self._node.curl(
            "--retry", "20", "--retry-connrefused", "--retry-delay", "1", "--max-time", "30", "-X", method,
            "-d", json.dumps(body or {}), f"http://127.0.0.1:{PORT}{self._session}{path}")
        value = json.loads(answer)["value"] if status == 0 else {"error": f"curl: {status}"}
        if isinstance(value, dict) and "error" in value:
            raise AssertionError(f"{path}: {value}")
        return value

    def open(self, url):
        self._call("POST", "/url", {"url": url})

    def text(self):
        return self.run("return document.body.innerText")

    def run(self, script):
        return self._call("POST", "/execute/sync", {"script": script, "args": []})

    def run_async(self, script, *arguments):
        """The script calls its last argument with the result."""
        return self._call("POST", "/execute/async", {"script": script, "args": arguments})

    def run_before_pages(self, script):
        """In each page that is opened from now on, before its own scripts."""
        self.devtools("Page.addScriptToEvaluateOnNewDocument", source=script)

    def devtools(self, command, **parameters):
        return self._call("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def screenshot(self):
        """-> a PNG file in base64"""
        return self._call("GET", "/screenshot")

    def _find(self, how, what):
        found = self._call("POST", "/element", {"using": how, "value": what})
        return "/element/" + next(iter(found.values()))

    def click(self, text, within=""):
        """A link or button with this text. `within`: the XPath of an element around it."""
        path = f"{within}//*[self::a or self::button or self::summary][normalize-space()='{text}']"
        self._call("POST", self._find("xpath", path) + "/click")

    def press(self, keys):
        """Wherever the focus is."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self._call("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def type(self, selector, keys):
        self._call("POST", self._find("css selector", selector) + "/value", {"text": keys})

    def complaints(self):
        """What went wrong in the page's scripts."""
        return [each["message"] for each in self._call("POST", "/se/log", {"type": "browser"})]
