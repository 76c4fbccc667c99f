"""Asks from inside network namespaces, many at once: who answers at an address, and which address a name has.

A socket belongs to the namespace that its thread was in when it was made. One thread enters the namespaces and leaves
them again; the others only use the sockets.
"""
import concurrent.futures
import ctypes
import os
import socket
import struct

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
TIMEOUT = 3.0  # seconds for one question


class Reach:
    """Use as a context: its threads end with it."""

    def __init__(self, threads=16):
        self._maker = concurrent.futures.ThreadPoolExecutor(1)
        self._askers = concurrent.futures.ThreadPoolExecutor(threads)
        with open("/proc/self/ns/net", "rb") as own:
            self._own = os.dup(own.fileno())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._askers.shutdown()
        self._maker.shutdown()
        os.close(self._own)

    def _make(self, netns, kind, family):
        with open(netns, "rb") as space:
            if LIBC.setns(space.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), "cannot enter " + netns)
        try:
            made = socket.socket(family, kind)
            made.settimeout(TIMEOUT)
            return made
        finally:
            LIBC.setns(self._own, CLONE_NEWNET)

    def _socket(self, netns, kind, family=socket.AF_INET):
        return self._maker.submit(self._make, netns, kind, family).result()

    def datagrams(self, netns, family=socket.AF_INET):
        """-> a UDP socket, which the caller closes"""
        return self._socket(netns, socket.SOCK_DGRAM, family)

    def connect(self, netns, address, port):
        """-> a connected TCP socket, which the caller closes"""
        client = self._socket(netns, socket.SOCK_STREAM)
        client.settimeout(60)
        client.connect((address, port))
        return client

    def host_name(self, netns, address, port):
        """The host name of the demo server that answers; else the error's text, which no host has as its name."""
        try:
            with self._socket(netns, socket.SOCK_STREAM) as client:
                client.connect((address, port))
                client.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
                answer = b"".join(iter(lambda: client.recv(4096), b""))
        except OSError as error:
            return "error: %s" % error
        return answer.partition(b"Hostname: ")[2].partition(b"\n")[0].decode()

    def address(self, netns, name):
        """The last address that the resolver of a task's namespace has for a name; else the error's text."""
        query = struct.pack(">6H", os.getpid() & 0xFFFF, 0x100, 1, 0, 0, 0)
        query += b"".join(bytes([len(part)]) + part.encode() for part in name.split(".")) + b"\0\0\1\0\1"
        try:
            with self._socket(netns, socket.SOCK_DGRAM) as client:
                client.sendto(query, ("127.0.0.11", 53))
                answer = client.recv(4096)
        except OSError as error:
            return "error: %s" % error
        found = struct.unpack(">H", answer[6:8])[0]
        return socket.inet_ntoa(answer[-4:]) if found else "error: no such name"

    def ask(self, questions):
        """`questions`: {key: (method name, arguments...)}. -> {key: answer}"""
        waiting = {key: self._askers.submit(getattr(self, words[0]), *words[1:]) for key, words in questions.items()}
        return {key: answer.result() for key, answer in waiting.items()}
