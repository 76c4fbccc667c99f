#!/usr/bin/env python3
"""Runs a command of this machine under Debian's cloud kernel, in qemu, with cgroups v2 and all their controllers.

usage: full_guest.py COMMAND [ARGUMENT...]      -> the command's output and status

The guest reads this machine's files, and writes to a disk that is discarded. It has no network interface. The command
keeps the working directory, PATH, PYTHONPATH and all of SKEIN_*. Its temporary files go to /scratch.
"""
import contextlib
import os
import shlex
import socket
import subprocess
import sys
import tempfile

import in_guest

VIRTIOFSD = "/usr/lib/qemu/virtiofsd"
MODULES = ("kernel/drivers/virtio", "kernel/drivers/block", "kernel/fs/fuse", "kernel/fs/overlayfs", "modules.order",
           "modules.builtin", "modules.builtin.modinfo")

# The root is switched, because pivot_root(2), which containers need, refuses the initial file system.
# Without udev, /dev/loop-control exists only when its module is loaded.
PRELUDE = """for module in virtio_pci virtio_blk virtiofs overlay loop; do modprobe $module; done
mkdir /host /disk /new
mount -t virtiofs -o ro host /host; mount -t ext4 /dev/vda /disk
mkdir /disk/upper /disk/work /disk/scratch
mount -t overlay -o lowerdir=/host,upperdir=/disk/upper,workdir=/disk/work root /new
mkdir -p /new/scratch; chmod 1777 /disk/scratch; mount --bind /disk/scratch /new/scratch
for point in proc sys dev run; do mount --move /$point /new/$point; done
exec switch_root /new /bin/sh -c %s
"""

MAIN = """export TMPDIR=/scratch PYTHONDONTWRITEBYTECODE=1 %(environment)s
mkdir -p /dev/pts /dev/shm /lib/modules; ln -s /proc/self/fd /dev/fd; ln -s fd/0 /dev/stdin
mount -t devpts pts /dev/pts; mount -t tmpfs shm /dev/shm; mount -t cgroup2 -o nsdelegate cgroup2 /sys/fs/cgroup
mount -t securityfs security /sys/kernel/security; mount --bind %(modules)s /lib/modules; mount --make-rshared /
ulimit -n 524288
cd %(directory)s && %(command)s </dev/null >/dev/ttyS0 2>&1
echo $? >/dev/ttyS1
busybox poweroff -f
"""


def index_modules(folder):
    """-> a folder for /lib/modules. The unpacked package lacks the index that modprobe reads."""
    modules = os.path.join(folder, "lib/modules")
    os.makedirs(modules)
    subprocess.run(["cp", "-rsT", os.path.join(in_guest.KERNEL, "lib/modules"), modules], check=True)
    subprocess.run(["depmod", "-b", folder, *os.listdir(modules)], check=True)
    return modules


@contextlib.contextmanager
def shared_root(folder):
    """Serves this machine's files to one guest. -> the options of qemu for them"""
    path = os.path.join(folder, "files.sock")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        command = ["setpriv", "--pdeathsig", "KILL", VIRTIOFSD, f"--fd={listener.fileno()}",
                   "-o", "source=/,sandbox=chroot,cache=always,log_level=err"]
        with subprocess.Popen(command, pass_fds=[listener.fileno()]) as server:
            try:
                yield ["-chardev", "socket,id=files,path=" + path,
                       "-device", "vhost-user-fs-pci,chardev=files,tag=host",
                       "-object", f"memory-backend-memfd,id=memory,size={in_guest.MEMORY_MIB}M,share=on",
                       "-numa", "node,memdev=memory"]
            finally:
                server.kill()
                os.unlink(path)


def run(folder, command):
    """-> the command's status, or None if the guest ended first. The output is in_guest.read(folder, "console")."""
    kept = [f"{name}={value}" for name, value in os.environ.items()
            if name in ("PATH", "PYTHONPATH", "HOME") or name.startswith("SKEIN_")]
    script = MAIN % {"environment": shlex.join(kept), "modules": shlex.quote(index_modules(folder)),
                     "directory": shlex.quote(os.getcwd()), "command": shlex.join(command)}
    kernel = in_guest.make_guest(folder, "/bin/false", [], modules=MODULES, prelude=PRELUDE % shlex.quote(script))
    subprocess.run(["mkfs.ext4", "-q", folder + "/disk", "16G"], check=True, stdout=subprocess.DEVNULL)
    in_guest.run(folder, kernel, shared_root)
    status = in_guest.read(folder, "status").strip()
    return int(status) if status else None


def main():
    with tempfile.TemporaryDirectory(prefix="skein-guest-") as folder:
        try:
            status = run(folder, sys.argv[1:])
        finally:
            print(in_guest.read(folder, "console"), flush=True)
    sys.exit("full_guest: the guest ended before the command did" if status is None else status)


if __name__ == "__main__":
    main()
