"""Logs in to the console of `skeind --console`."""
from typing import Any

from lab import wait_until


def new_token(node: Any, url: str, name: str = "tester") -> str:
    """One that also reads output, once the console at `url` accepts it."""
    token = str(node.skein("access", "create", "--read-only", "--scope", "console,output", name))
    wait_until(lambda: node.curl("--fail", "-o", "/dev/null", *cookie(token), url + "/")[0] == 0, "the token is known")
    return token


def cookie(token: str) -> list[str]:
    """For curl."""
    return ["--cookie", "skein_token=" + token]


def log_in(browser: Any, url: str, token: str) -> None:
    browser.devtools("Network.setCookie", name="skein_token", value=token, url=url)
