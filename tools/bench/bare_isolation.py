"""A root file system and a network link for a container, by the fewest system calls. No program is started for them.

The caller has a mount namespace and a network namespace of its own, which end with its process.
"""
import ctypes
import ipaddress
import os
import socket
import struct
import subprocess
from pathlib import Path

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
RTM_NEWLINK, RTM_NEWADDR, RTM_NEWROUTE = 16, 20, 24
REQUEST_CREATE_ACK = 0x405
IFLA_IFNAME, IFLA_MASTER, IFLA_LINKINFO, IFLA_NET_NS_PID, IFLA_NUM_TX_QUEUES, IFLA_NUM_RX_QUEUES = 3, 10, 18, 19, 31, 32
IFLA_INFO_KIND, IFLA_INFO_DATA, VETH_INFO_PEER, IFA_LOCAL, RTA_GATEWAY = 1, 2, 1, 2, 5
BRIDGE_INDEX, ETH0_INDEX = 2, 1000
GATEWAY = ipaddress.IPv4Address("10.99.0.1")
NO_IPV6 = Path("/proc/sys/net/ipv6/conf/default/disable_ipv6")  # its discovery messages would go to every container
LIBC = ctypes.CDLL(None, use_errno=True)


def checked(result: int, what: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), "cannot " + what)


def enter_own_namespaces() -> None:
    checked(LIBC.unshare(CLONE_NEWNS | CLONE_NEWNET), "create namespaces")
    NO_IPV6.write_text("1", encoding="ascii")
    for command in ("mount --make-rslave /", "ip link add floor index %d up type bridge" % BRIDGE_INDEX,
                    "ip address add %s/16 dev floor" % GATEWAY):
        subprocess.run(command.split(), check=True)


def mount_root(bundle: Path, layers: list[Path]) -> None:
    """At merged/ in the bundle. The top layer is the first."""
    for name in ("upper", "work", "merged"):
        (bundle / name).mkdir()
    options = "lowerdir=%s,upperdir=%s/upper,workdir=%s/work" % (":".join(map(str, layers)), bundle, bundle)
    checked(LIBC.mount(b"overlay", bytes(bundle / "merged"), b"overlay", 0, options.encode()), "mount a root")


def attribute(kind: int, value: bytes | int) -> bytes:
    data = struct.pack("I", value) if isinstance(value, int) else value
    return struct.pack("HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def link_header(index: int, is_up: bool) -> bytes:
    return struct.pack("4xiII", index, is_up, is_up)


def request(netlink: socket.socket, kind: int, body: bytes) -> None:
    netlink.send(struct.pack("IHH8x", 16 + len(body), kind, REQUEST_CREATE_ACK) + body)
    if error := -struct.unpack_from("i", netlink.recv(4096), 16)[0]:
        raise OSError(error, os.strerror(error))


def netlink_of(pid: int) -> socket.socket:
    """Also turns IPv6 off there."""
    with open("/proc/thread-self/ns/net", "rb") as own, open("/proc/%d/ns/net" % pid, "rb") as other:
        checked(LIBC.setns(other.fileno(), CLONE_NEWNET), "enter a container's network")
        NO_IPV6.write_text("1", encoding="ascii")
        netlink = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)
        checked(LIBC.setns(own.fileno(), CLONE_NEWNET), "leave a container's network")
    return netlink


def connect(pid: int, number: int) -> None:
    """Gives the container of this process a link to the bridge, the address of this number, and a default route."""
    queues = attribute(IFLA_NUM_TX_QUEUES, 1) + attribute(IFLA_NUM_RX_QUEUES, 1)
    peer = link_header(ETH0_INDEX, False) + attribute(IFLA_IFNAME, b"eth0\0") + attribute(IFLA_NET_NS_PID, pid) + queues
    veth = attribute(IFLA_INFO_KIND, b"veth") + attribute(IFLA_INFO_DATA, attribute(VETH_INFO_PEER, peer))
    with netlink_of(pid) as inside, socket.socket(socket.AF_NETLINK, socket.SOCK_RAW) as outside:
        request(outside, RTM_NEWLINK, link_header(ETH0_INDEX + 1 + number, True) + queues +
                attribute(IFLA_MASTER, BRIDGE_INDEX) + attribute(IFLA_LINKINFO, veth))
        request(inside, RTM_NEWLINK, link_header(ETH0_INDEX, True))
        request(inside, RTM_NEWADDR, struct.pack("BB2xi", socket.AF_INET, 16, ETH0_INDEX) +
                attribute(IFA_LOCAL, (GATEWAY + 1 + number).packed))
        main_table, by_boot, unicast = 254, 3, 1
        request(inside, RTM_NEWROUTE, struct.pack("B3xBBxB4x", socket.AF_INET, main_table, by_boot, unicast) +
                attribute(RTA_GATEWAY, GATEWAY.packed))
