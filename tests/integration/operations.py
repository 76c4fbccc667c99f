"""The daemon's table of operations (`skeind operations`), and a plain request for each row."""
import json
import os
import re
import subprocess
from typing import Any

from lab import REPOSITORY, binary

Operation = dict[str, Any]


def all_operations() -> list[Operation]:
    text = subprocess.run([binary("skeind"), "operations"], capture_output=True, text=True, check=True).stdout
    return [json.loads(line) for line in text.splitlines()]


def has_rules(operation: Operation) -> bool:
    return operation["effect"] in ("disclose", "step", "command", "act")


def target_of(operation: Operation, name: str) -> str:
    """Its path, with `name` for every capture and for a parameter that it must have."""
    path = re.sub(r"\{[^}]*\}", name, operation["path"])
    return path + "=" + name if re.search(r"\?\w+$", path) else path


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + _varint(number // 128)


def _field(number: int, message: bytes) -> bytes:
    return _varint(number * 8 + 2) + _varint(len(message)) + message


def grpc_message(operation: Operation) -> tuple[str, bytes]:
    """-> (the call, its smallest request)"""
    name, _, variant = operation["path"].partition("?")
    call, _, command = name.partition("/")
    message = {"": b"", "repair": b"\x10\x01", "rollback": b"\x20\x01", "confirmed": _field(7, b"plan"),
               "restore": b"\x08\x01", "reconnect": b"\x08\x04", "REQUESTS": b"\x08\x0a"}[variant]
    if command:
        with open(os.path.join(REPOSITORY, "events", "proto", "commands.proto"), encoding="utf-8") as file:
            number, = re.findall(r"^    %s \w+ = (\d+);" % command, file.read(), re.MULTILINE)
        message = _field(1, _field(int(number), message))
    return call, message


def grpc_call(socket: str, call: str, message: bytes) -> str:
    """By curl. -> the headers, the answer and the trailers, as text"""
    done = subprocess.run(
        ["curl", "-sS", "--max-time", "20", "--http2-prior-knowledge", "--unix-socket", socket, "-D", "-", "-H",
         "Content-Type: application/grpc", "-H", "TE: trailers", "--data-binary", "@-",
         "http://localhost/skein.control.Control/" + call],
        input=b"\0" + len(message).to_bytes(4, "big") + message, capture_output=True, check=False)
    return (done.stdout + done.stderr).decode(errors="replace")
