#!/usr/bin/env python3
"""Runs a program under Debian's cloud kernel, in qemu: for what the kernel of this machine may lack (IPVS, ESP).

usage: in_guest.py NAME PROGRAM [ARGUMENT...]      -> the program's output and status

The guest is this program, the shared libraries it needs, busybox and the kernel's network modules, all in memory; it
has no disk and no wire, and modules load by themselves as on any machine. qemu interprets every instruction (no KVM),
so programs run ten times slower. A GoogleTest program notes its cases in $SKEIN_RESULTS/NAME.json; what it skips here
has failed, for the guest is there to have what is needed.
Environment: SKEIN_GUEST_KERNEL  the unpacked kernel package (default: where tools/install-deps leaves it)
             SKEIN_GUEST_SECONDS  the time limit (default: 580)
             and all of SKEIN_TEST_*, which the program sees, too
"""
import contextlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

KERNEL = os.environ.get("SKEIN_GUEST_KERNEL", "/var/cache/skein/guest-kernel")
REPOSITORY = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
MODULES = ("kernel/net", "kernel/lib", "kernel/crypto", "kernel/arch/x86/crypto", "kernel/drivers/net/vxlan",
           "kernel/drivers/net/veth.ko", "kernel/drivers/net/macvlan.ko", "kernel/drivers/net/ipvlan", "modules.order",
           "modules.builtin", "modules.builtin.modinfo")
BTRFS_MODULES = ("kernel/lib", "kernel/crypto", "kernel/arch/x86/crypto", "kernel/fs/btrfs", "kernel/drivers/virtio",
                 "kernel/drivers/block", "modules.order", "modules.builtin", "modules.builtin.modinfo")
NEVER_NEEDED = shutil.ignore_patterns("bluetooth", "wireless", "mac80211", "sunrpc", "ceph", "openvswitch", "tipc",
                                      "batman-adv", "rxrpc", "can", "vmw_vsock", "9p", "sched", "dccp", "rds")
PROCESSOR = "qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt,+aes,+rdrand"  # what Debian's programs need; more of it boots slower
MEMORY_MIB = 1536
# For everything: a little less than ctest's limit, so that there is something to read.
SECONDS = int(os.environ.get("SKEIN_GUEST_SECONDS", "580"))
BOOT_SECONDS = 60  # ten times what it takes; an interpreted kernel sometimes stops while it boots
BOOTS = 3

INIT = """#!/bin/busybox sh
/bin/busybox mkdir -p /proc /sys /dev /tmp /run /sbin /usr/bin
/bin/busybox --install -s /bin
export PATH=/bin HOME=/ %(environment)s
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
echo >/dev/ttyS3
mount -t tmpfs tmp /tmp; mount -t tmpfs run /run
ln -s /bin/busybox /sbin/modprobe
ip link set lo up
%(prelude)s
cd /repository
%(command)s >/dev/ttyS0 2>&1
echo $? >/dev/ttyS1
[ ! -e /tmp/results.json ] || cat /tmp/results.json >/dev/ttyS2
poweroff -f
"""


def libraries(program):
    """The shared libraries `program` is started with, the loader included."""
    listed = subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout
    return [word for line in listed.splitlines() for word in line.split() if word.startswith("/")]


def add(root, path, name=None):
    target = os.path.join(root, (name or path).lstrip("/"))
    os.makedirs(os.path.dirname(target), exist_ok=True)
    shutil.copy(path, target)


def add_modules(root, modules):
    release, = os.listdir(os.path.join(KERNEL, "lib/modules"))
    for part in modules:
        source = os.path.join(KERNEL, "lib/modules", release, part)
        target = os.path.join(root, "lib/modules", release, part)
        os.makedirs(os.path.dirname(target), exist_ok=True)
        if os.path.isdir(source):
            shutil.copytree(source, target, ignore=NEVER_NEEDED)
        else:
            shutil.copy(source, target)
    subprocess.run(["depmod", "-b", root, release], check=True)
    return os.path.join(KERNEL, "boot", "vmlinuz-" + release)


def pack(root, archive):
    """The folder as the kernel unpacks it at boot."""
    names = [os.path.relpath(os.path.join(folder, name), root)
             for folder, folders, files in os.walk(root) for name in sorted(folders + files)]
    with open(archive, "wb") as out:
        subprocess.run(["cpio", "--quiet", "-o", "-H", "newc"], cwd=root, input="\n".join(names).encode(), stdout=out,
                       check=True)


def make_guest(folder, program, arguments, tools=(), modules=MODULES, prelude=""):
    """-> the kernel; the rest is in folder/initrd. `tools`: programs of this machine that the guest gets too.
    `prelude`: commands of the shell that run before the program."""
    root = os.path.join(folder, "root")
    environment = {name: value for name, value in os.environ.items() if name.startswith("SKEIN_TEST_")}
    environment["GTEST_OUTPUT"] = "json:/tmp/results.json"
    os.makedirs(os.path.join(root, "repository/tests"))
    shutil.copytree(os.path.join(REPOSITORY, "tests/data"), os.path.join(root, "repository/tests/data"))
    for path in libraries(program):
        add(root, path)
    add(root, program, "/program")
    for tool in tools:
        for path in libraries(shutil.which(tool)):
            add(root, path)
        add(root, shutil.which(tool), "/bin/" + tool)
    add(root, shutil.which("busybox"), "/bin/busybox")
    folders = sorted({os.path.dirname(path) for path in libraries(program)})  # it names some relative to itself
    words = {"environment": " ".join("%s=%s" % (name, shlex.quote(value)) for name, value in environment.items()),
             "prelude": prelude,
             "command": shlex.join(["env", "LD_LIBRARY_PATH=" + ":".join(folders), "/program", *arguments])}
    with open(os.path.join(root, "init"), "w", encoding="utf-8") as init:
        init.write(INIT % words)
    os.chmod(os.path.join(root, "init"), 0o755)
    kernel = add_modules(root, modules)
    pack(root, os.path.join(folder, "initrd"))
    shutil.rmtree(root)
    return kernel


def read(folder, name):
    try:
        with open(os.path.join(folder, name), encoding="utf-8", errors="replace") as file:
            return file.read().replace("\r\n", "\n")
    except FileNotFoundError:  # qemu has not opened it yet
        return ""


def qemu(folder, kernel):
    """The command that boots the guest; it ends when the guest switches itself off."""
    command = ["setpriv", "--pdeathsig", "KILL",  # it must not outlive a test that is ended
               "qemu-system-x86_64", "-accel", "tcg,thread=multi", "-machine", "q35", "-cpu", PROCESSOR, "-smp", "2",
               "-m", str(MEMORY_MIB), "-nodefaults", "-no-user-config", "-display", "none", "-no-reboot",
               "-kernel", kernel, "-initrd", os.path.join(folder, "initrd"),
               "-append", "console=ttyS0 quiet panic=-1 mitigations=off no_timer_check"]
    if os.path.exists(os.path.join(folder, "disk")):
        command += ["-drive", "file=%s/disk,format=raw,if=virtio" % folder]
    for output in ("console", "status", "results", "booted"):
        command += ["-serial", "file:" + os.path.join(folder, output)]
    return command


def has_booted(folder, guest):
    """Whether the guest's first program wrote to `booted` in time, or the guest has ended."""
    end = time.monotonic() + BOOT_SECONDS
    while time.monotonic() < end:
        if guest.poll() is not None or read(folder, "booted"):
            return True
        time.sleep(0.1)
    return False


def run(folder, kernel, devices=lambda _: contextlib.nullcontext([])):
    """Returns when the guest has switched itself off. `devices(folder)`: a context with further options of qemu."""
    end = time.monotonic() + SECONDS
    for _ in range(BOOTS):
        with devices(folder) as more, subprocess.Popen(qemu(folder, kernel) + more, stdin=subprocess.DEVNULL) as guest:
            try:
                if has_booted(folder, guest):
                    guest.wait(end - time.monotonic())
                    return
                print("in_guest: the kernel did not boot in %d s; starting it again" % BOOT_SECONDS, flush=True)
            finally:
                guest.kill()
    sys.exit("in_guest: the kernel did not boot")


def skipped(results):
    """Names of the cases that a GoogleTest program did not run; its word that it ran none, if so."""
    report = json.loads(results)
    cases = [case for suite in report["testsuites"] for case in suite["testsuite"]]
    return [case["name"] for case in cases if case["result"] != "COMPLETED"] if cases else ["all: no case was chosen"]


def main():
    name, program, arguments = sys.argv[1], sys.argv[2], sys.argv[3:]
    if not os.path.isdir(KERNEL):
        sys.exit("in_guest: no kernel in %s: run tools/install-deps" % KERNEL)
    with tempfile.TemporaryDirectory(prefix="skein-guest-") as folder:
        kernel = make_guest(folder, program, arguments)
        try:
            run(folder, kernel)
        finally:
            print(read(folder, "console"), flush=True)
        status = read(folder, "status").strip()
        if not status:
            sys.exit("in_guest: the guest ended before the program did")
        results = read(folder, "results")
        if results and os.environ.get("SKEIN_RESULTS"):
            with open(os.path.join(os.environ["SKEIN_RESULTS"], name + ".json"), "w", encoding="utf-8") as file:
                file.write(results)
        if results and skipped(results):
            sys.exit("in_guest: skipped, though the guest should have all it takes: " + ", ".join(skipped(results)))
        sys.exit(int(status))


if __name__ == "__main__":
    main()
