"""A Debian system with a root file system, namespaces and cgroups of its own: packages that are installed there are not
installed here. Its network is a loopback device and no more. All that runs in it ends with clean().

unpack() makes the root file system, of an archive that tools/install-deps leaves. Its apt has the packages that the
tests install, so it needs no network.
"""
import glob
import os
import random
import shutil
import signal
import subprocess
import tempfile
import time

from lab import wait_until

ROOTS = "/var/cache/skein"
WAIT = ["sh", "-c", "while sleep 1; do :; done"]  # a first process must also wait for those that lost their parents
# Run by unshare. $1: root file system; $2: "2" for cgroups of that version alone; $3: lines of options, a folder there
# and a folder here to be mounted on it; the rest: the first process.
BEGIN = r"""
set -e
root=$1 cgroups=$2 shared=$3; shift 3
mount --make-rprivate /
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for name in null zero full random urandom tty; do
  touch "$root/dev/$name"
  mount --bind "/dev/$name" "$root/dev/$name"
done
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
echo "$shared" | while read -r options there here; do
  [ -z "$here" ] || { mkdir -p "$root$there"; mount -o "bind,$options" "$here" "$root$there"; }
done
cat /proc/mounts >"$root/run/mounts"  # it grows while we mount
[ "$cgroups" != 2 ] || echo "cgroup2 /sys/fs/cgroup cgroup2" >"$root/run/mounts"
while read -r _ point type options _; do  # the same cgroups as outside, from its own one down
  case $type in
    tmpfs) [ "$point" != /sys/fs/cgroup ] || mount -t tmpfs -o mode=755 tmpfs "$root$point" ;;
    cgroup2) mkdir -p "$root$point"; mount -t cgroup2 cgroup2 "$root$point" ;;
    cgroup)
      mkdir -p "$root$point"
      which=$(echo "$options" | tr , '\n' | grep -v -e ^rw -e ^ro -e time -e ^no | paste -sd,)
      mount -t cgroup -o "$which" cgroup "$root$point" ;;
  esac
done <"$root/run/mounts"
ip link set lo up
hostname machine
cd "$root"
mkdir -p .old
pivot_root . .old
umount -l /.old
rmdir /.old
exec env -i container=other PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"
"""


def root_file(name):
    return "%s/%s.tar" % (ROOTS, name)


def unpack(name="debian-root"):
    """-> a root file system, which the caller removes. `name`: of each_root in tools/install-deps."""
    if not os.path.exists(root_file(name)):
        raise FileNotFoundError("no %s; run tools/install-deps" % root_file(name))
    folder = tempfile.mkdtemp(prefix="skein-root-")
    os.chmod(folder, 0o755)
    subprocess.run(["tar", "-C", folder, "-xf", root_file(name)], check=True)
    return folder


def release_of(root):
    with open(root + "/etc/debian_version", encoding="ascii") as file:
        return int(file.read().split(".")[0])


class Machine:
    """With systemd as its first process, or with one that does nothing. One machine at a time has the root.

    `only_cgroup2`: it gets cgroups of version 2 alone, with the controllers that version 1 does not hold here.
    `shared`: (options of mount, folder there, folder here) for each folder that it shares with this machine.
    """

    def __init__(self, root, systemd, shared=(), only_cgroup2=False):
        self.arguments = [root, "2" if only_cgroup2 else "", "\n".join(" ".join(each) for each in shared)]
        self.name = "skt-%08x" % random.getrandbits(32)
        self.folder = tempfile.mkdtemp(prefix=self.name + "-")
        self.root = root
        self.process = self._begin(["/lib/systemd/systemd", "--log-target=null"] if systemd else WAIT)
        try:
            self.first = wait_until(self._first_process, "the first process of the machine")
            if systemd:
                wait_until(self._booted, "a booted system")
        except BaseException:
            self.clean()
            raise

    def _begin(self, first):
        self._cgroups(make=True)
        join = "for group in %s; do echo $$ >$group/cgroup.procs; done; " % " ".join(self._cgroups())
        namespaces = "exec unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child=SIGKILL "
        with open(os.path.join(self.folder, "console"), "wb") as console:
            return subprocess.Popen(["sh", "-c", join + namespaces + 'sh -c "$0" begin "$@"', BEGIN, *self.arguments,
                                     *first], stdin=subprocess.DEVNULL, stdout=console, stderr=console)

    def _first_process(self):
        """unshare's child, once it is the program and not the shell that prepared everything."""
        if self.process.poll() is not None:
            with open(os.path.join(self.folder, "console"), encoding="utf-8", errors="replace") as console:
                raise AssertionError("the machine did not begin:\n" + console.read())
        with open("/proc/%d/task/%d/children" % (self.process.pid, self.process.pid), encoding="ascii") as file:
            children = file.read().split()
        if not children:
            return None
        with open("/proc/%s/cmdline" % children[0], encoding="utf-8") as file:
            return None if "pivot_root" in file.read() else int(children[0])

    def _booted(self):
        return self.run("systemctl is-active multi-user.target", status=None) == "active"

    def _cgroups(self, make=False):
        """Its group in each hierarchy of the host."""
        tops = [point for point in glob.glob("/sys/fs/cgroup/*") + ["/sys/fs/cgroup"]
                if os.path.exists(point + "/cgroup.procs") and not os.path.islink(point) and
                os.path.ismount(point)]
        groups = [os.path.join(top, self.name) for top in tops]
        for top, group in zip(tops, groups):
            if make:
                os.mkdir(group)
                for name in ("cpuset.cpus", "cpuset.mems"):  # of version 1: empty groups take no processes
                    if os.path.exists(os.path.join(top, name)) and not os.path.exists(top + "/cgroup.controllers"):
                        shutil.copyfile(os.path.join(top, name), os.path.join(group, name))
        return groups

    def run(self, command, status=0, timeout=100, **variables):
        """Types a command into a root shell. -> what it printed; `status` None: any"""
        environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LC_ALL": "C.UTF-8",
                       "DEBIAN_FRONTEND": "noninteractive", **variables}
        with open(os.path.join(self.folder, "out"), "w+", encoding="utf-8") as out:  # daemons would hold a pipe open
            done = subprocess.run(["nsenter", "--target", str(self.first), "--mount", "--pid", "--net", "--uts",
                                   "--ipc", "--cgroup", "--root", "--wd", "bash", "-c", command], env=environment,
                                  stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, timeout=timeout,
                                  check=False)
            out.seek(0)
            text = out.read()
        if status is not None and done.returncode != status:
            raise AssertionError("%s: status %d\n%s" % (command, done.returncode, text))
        return text.strip()

    def copy(self, path, to="/root/"):
        shutil.copy(path, self.root + to)

    def clean(self):
        """Ends all its processes: they are gone with the first one. The mounts go with the namespace."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        for group in self._cgroups():
            for path, _, _ in os.walk(group, topdown=False):
                self._remove_cgroup(path)
        shutil.rmtree(self.folder, ignore_errors=True)

    @staticmethod
    def _remove_cgroup(path):
        for _ in range(100):
            try:
                return os.rmdir(path)
            except FileNotFoundError:
                return None
            except OSError:  # its last process is not quite gone
                time.sleep(0.05)
        return None
