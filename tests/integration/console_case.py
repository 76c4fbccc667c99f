"""What the tests of the console do in a browser: each step waits until the page allows it."""
import unittest

from browser import Browser
from lab import wait_until

ENTER, TAB, HOME, LEFT = "\ue007", "\ue004", "\ue011", "\ue012"  # keys, as WebDriver names them


class ConsoleCase(unittest.TestCase):
    browser: Browser
    url: str

    def open(self, page: str = "") -> None:
        self.browser.open(f"{self.url}/#/{page}")

    def shows(self, *texts: str) -> None:
        wait_until(lambda: all(text in shown for shown in [self.browser.text()] for text in texts),
                   lambda: f"{texts} in: {self.browser.text()}\n{self.browser.complaints()}")

    def lacks(self, text: str) -> None:
        wait_until(lambda: text not in self.browser.text(), lambda: f"no {text} in: {self.browser.text()}")

    def texts(self, selector: str) -> list[str]:
        found = self.browser.run(f"return [...document.querySelectorAll({selector!r})]"
                                 ".map((each) => each.innerText ?? each.textContent)")  # SVG has no innerText
        return [" ".join(text.split()) for text in found]

    def has(self, selector: str, *words: str) -> None:
        """Waits for one such element that has all the words."""
        wait_until(lambda: any(all(word in text for word in words) for text in self.texts(selector)),
                   lambda: f"{words} in one {selector} of: {self.texts(selector)}\n{self.browser.text()}")

    def click(self, text: str, within: str = "") -> None:
        """A page that updates may move the element between finding and clicking it."""
        errors = []

        def clicked() -> bool:
            try:
                self.browser.click(text, within)
            except AssertionError as error:
                errors.append(error)
                return False
            return True
        wait_until(clicked, lambda: f"a click on {text}: {errors[-1]}\n{self.browser.text()}")

    def type_time(self, text: str) -> None:
        self.has("#moment")
        self.browser.press("\ue00c" + "t" + text + ENTER + "\ue00c")  # Escape leaves a field

    def assert_no_complaints(self) -> None:
        """Chromium breaks off requests when a daemon adds a network device in its namespace; the page asks again."""
        self.assertEqual([each for each in self.browser.complaints() if "ERR_NETWORK_CHANGED" not in each], [])
