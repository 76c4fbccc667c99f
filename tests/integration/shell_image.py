"""A small image with a shell, made from this machine's static busybox: skein/shell:1, user ana (1000:1001)."""
import io
import os
import subprocess
import tarfile

BUSYBOX = "/bin/busybox"
NAME = "skein/shell:1"
FILES = {"etc/passwd": "root:x:0:0::/root:/bin/sh\nana:x:1000:1001::/home/ana:/bin/sh\n",
         "etc/group": "root:x:0:\nana:x:1001:\nstaff:x:50:ana\n",
         "data/seed": "from the image\n"}
# A script for a container, and a pattern for its output. Major number 240 is reserved for local use.
OPEN_DEVICES = ("cd /dev; mknod char c 240 99; mknod block b 240 99; "
                "for each in null zero full random urandom ptmx char block; do (: <>$each && echo $each) 2>&1; done; :")
DEFAULT_DEVICES = "^null\nzero\nfull\nrandom\nurandom\nptmx\n.*char.*not permitted\n.*block.*not permitted$"


def _add(tar, name, data=b"", kind=tarfile.REGTYPE, mode=0o755, link=""):
    entry = tarfile.TarInfo(name)
    entry.type, entry.mode, entry.size, entry.linkname = kind, mode, len(data), link
    tar.addfile(entry, io.BytesIO(data))


def load(node, *changes, name=NAME):
    """Imports it into a daemon by the docker CLI. `changes`: for `docker import --change`."""
    with open(BUSYBOX, "rb") as file:
        busybox = file.read()
    path = os.path.join(node.home, "shell.tar")
    with tarfile.open(path, "w") as tar:
        for folder in ("bin", "etc", "data", "tmp", "proc", "sys", "dev", "root", "home"):
            _add(tar, folder, kind=tarfile.DIRTYPE, mode=0o1777 if folder == "tmp" else 0o755)
        _add(tar, "bin/busybox", busybox)
        for applet in subprocess.run([BUSYBOX, "--list"], capture_output=True, text=True, check=True).stdout.split():
            if applet != "busybox":
                _add(tar, "bin/" + applet, kind=tarfile.SYMTYPE, link="busybox")
        for file_name, text in FILES.items():
            _add(tar, file_name, text.encode(), mode=0o644)
    node.docker("import", *[word for change in ("ENV PATH=/bin",) + changes for word in ("--change", change)], path,
                name)
    os.unlink(path)
