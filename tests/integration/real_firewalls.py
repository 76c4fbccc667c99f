"""Debian's ufw and firewalld for one network namespace.

tools/install-deps unpacks them and does not install them. They are installed only in a mount namespace with its own
/etc, /usr, /run and system bus. All its processes end with it.
"""
import os
import subprocess
import tempfile

from lab import wait_until

UNPACKED = "/var/cache/skein/firewalls"
# The copies are those that the package ufw makes when it is installed.
SETUP = """
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/log
mkdir -p /run/own/etc /run/own/work /run/own/usr/lib /run/dbus
cp -a %(from)s/etc/. /run/own/etc
cp -a %(from)s/lib/ufw /run/own/usr/lib
cp %(from)s/usr/share/ufw/iptables/*.rules %(from)s/usr/share/ufw/ufw.conf /run/own/etc/ufw
mount -t overlay -o lowerdir=/etc,upperdir=/run/own/etc,workdir=/run/own/work overlay /etc
mount -t overlay -o lowerdir=/run/own/usr:%(from)s/usr:/usr overlay /usr
echo '<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default"><allow own="*"/>
  <allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>' >/run/own/bus.conf
dbus-daemon --config-file /run/own/bus.conf --fork
echo ready
read -r _
"""


class RealFirewalls:
    """Both are switched off at first. Call close() at the end."""

    def __init__(self, netns: str) -> None:
        assert os.path.isdir(UNPACKED), "no %s; run tools/install-deps release" % UNPACKED
        self._holder = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + netns, "unshare", "--mount", "--pid", "--fork", "--kill-child",
             "--mount-proc", "sh", "-ec", SETUP % {"from": UNPACKED}], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._holder.stdout and self._holder.stdout.readline() == b"ready\n"

    def type(self, script: str, check: bool = True) -> str:
        """Runs shell commands on that machine. -> their output"""
        spaces = "/proc/%d/ns/" % self._holder.pid
        with tempfile.TemporaryFile("w+") as output:  # a program in the background would keep a pipe open
            done = subprocess.run(["nsenter", "--net=" + spaces + "net", "--mount=" + spaces + "mnt",
                                   "--pid=" + spaces + "pid_for_children", "sh", "-ec", script], stdout=output,
                                  stderr=output, env={"PATH": "/usr/sbin:/usr/bin"}, timeout=120, check=False)
            output.seek(0)
            said = output.read()
        assert not check or done.returncode == 0, script + "\n" + said
        return said

    def start_firewalld(self) -> None:
        self.type("firewalld --nofork --nopid >/var/log/output 2>&1 &")
        wait_until(lambda: self.type("firewall-cmd --state", check=False) == "running\n",
                   lambda: "firewalld runs\n" + self.type("cat /var/log/*", check=False), 60)

    def close(self) -> None:
        self._holder.communicate()
