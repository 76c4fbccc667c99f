"""Makes folders and archives from a description of files, and describes the files and the configuration of an image.

A description is {path: "KIND MODE UID:GID CONTENT"}. KIND: d folder, f file, l symbolic link (CONTENT is its target),
p pipe. Contents are text; in an image, a long or binary one is shown as its hash.
"""
import hashlib
import http.client
import io
import json
import os
import socket
import tarfile
from typing import Any, Dict, Iterator, Tuple

Files = Dict[str, str]
KINDS = {"d": tarfile.DIRTYPE, "f": tarfile.REGTYPE, "l": tarfile.SYMTYPE, "p": tarfile.FIFOTYPE}
CONFIG = ("Cmd", "Entrypoint", "Env", "ExposedPorts", "Healthcheck", "Labels", "OnBuild", "Shell", "StopSignal", "User",
          "Volumes", "WorkingDir")


def _entries(files: Files) -> Iterator[Tuple[tarfile.TarInfo, bytes]]:
    for path, text in sorted(files.items()):
        kind, mode, owner, content = (text.split(" ", 3) + [""])[:4]
        entry = tarfile.TarInfo(path)
        entry.type, entry.mode = KINDS[kind], int(mode, 8)
        entry.uid, entry.gid = map(int, owner.split(":"))
        data = content.encode("latin-1") if kind == "f" else b""
        entry.size, entry.linkname = len(data), content if kind == "l" else ""
        yield entry, data


def archive(files: Files) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for entry, data in _entries(files):
            tar.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def write(folder: str, files: Files) -> None:
    os.makedirs(folder, exist_ok=True)
    for entry, data in _entries(files):
        path = os.path.join(folder, entry.name)
        os.makedirs(path if entry.isdir() else os.path.dirname(path), exist_ok=True)
        if entry.issym():
            os.symlink(entry.linkname, path)
        elif entry.isfifo():
            os.mkfifo(path)
        elif entry.isreg():
            with open(path, "wb") as file:
                file.write(data)
        os.lchown(path, entry.uid, entry.gid)
        if not entry.issym():
            os.chmod(path, entry.mode)


def _describe(layer: tarfile.TarFile, entry: tarfile.TarInfo) -> str:
    owner = "%d:%d" % (entry.uid, entry.gid)
    if entry.issym():
        return "l 777 %s %s" % (owner, entry.linkname)
    content = layer.extractfile(entry) if entry.isreg() or entry.islnk() else None
    if content is None:
        return "%s %o %s" % ("d" if entry.isdir() else "p", entry.mode & 0o7777, owner)
    data = content.read()
    shown = data.decode("latin-1") if len(data) < 500 and b"\0" not in data else hashlib.sha256(data).hexdigest()
    return "f %o %s %s" % (entry.mode & 0o7777, owner, shown)


def _apply(layer: tarfile.TarFile, files: Files) -> None:
    entries = {os.path.normpath("/" + entry.name)[1:]: entry for entry in layer}
    for path, entry in entries.items():
        folder, name = os.path.split(path)
        hidden = folder if name == ".wh..wh..opq" else os.path.join(folder, name.removeprefix(".wh."))
        if not entry.isdir():
            for old in [old for old in files if old.startswith(hidden + "/") or (old == hidden and old != folder)]:
                del files[old]
    files.update({path: _describe(layer, entry) for path, entry in entries.items()
                  if path and not os.path.basename(path).startswith(".wh.")})


def _saved(socket_path: str, image: str) -> bytes:
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(60)
        connection.sock.connect(socket_path)
        connection.request("GET", "/images/%s/get" % image)
        return connection.getresponse().read()


def read_image(socket_path: str, image: str) -> Tuple[Files, Dict[str, Any]]:
    """From its layers as `docker save` writes them. -> its files, and the fields of its configuration that are set."""
    files: Files = {}
    with tarfile.open(fileobj=io.BytesIO(_saved(socket_path, image))) as saved:
        def part(name: str) -> io.BytesIO:
            file = saved.extractfile(name)
            assert file is not None
            return io.BytesIO(file.read())
        manifest = json.load(part("manifest.json"))[0]
        for name in manifest["Layers"] or []:
            with tarfile.open(fileobj=part(name)) as layer:
                _apply(layer, files)
        document = json.load(part(manifest["Config"]))
    config = {key: value for key, value in document["config"].items() if key in CONFIG and value}
    config.update({key: document[key] for key in ("author", "architecture") if document.get(key)})
    return files, config
