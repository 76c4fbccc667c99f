"""A seccomp filter is compiled once for each profile, and no container gets that of another profile."""
import base64
import ctypes
import itertools
import json
import os
import shutil
import socket
import struct
import unittest

import shell_image
from lab import Lab

ALLOW_ALL = base64.b64encode(struct.pack("HBBI", 0x06, 0, 0, 0x7fff0000)).decode()
TRY = "unshare -U true 2>/dev/null && echo unshare; mkdir /tmp/a 2>/dev/null && echo mkdir; rmdir /tmp/a 2>&-; echo end"
IGNORING_CRUN = """#!/bin/sh
for word; do [ "$last" != --bundle ] || sed -i s/seccomp_bpf_data/ignored/ "$word/config.json"; last=$word; done
exec %s "$@"
"""
SO_ATTACH_FILTER, BPF_RETURN = 26, 0x06
EPERM, ENOSYS = 0x50001, 0x50026
NEWER_THAN_LIBSECCOMP = 450
ARCHITECTURES = (0xc000003e, 0x40000003, 0xc00000b7, 0x40000028, 0)  # x86 and ARM with 64 and 32 bits; none
CALLS = [base + number for base in (0, 0x40000000, 0xf0000) for number in range(600)] + [0xffffffff]
ARGUMENTS = (0, 8, 37, 38, 39, 40, 41, 0x20008, 0x10000000, 0xffffffff, 1 << 32)


def actions_by_kernel(program):
    """Runs a seccomp filter as a socket filter, which reads big-endian words and returns the length of the packet."""
    instructions = list(struct.iter_unpack("HBBI", program))
    actions = sorted({value for code, _, _, value in instructions if code == BPF_RETURN})
    changed = ctypes.create_string_buffer(b"".join(
        struct.pack("HBBI", code, yes, no, actions.index(value) + 1 if code == BPF_RETURN else value)
        for code, yes, no, value in instructions))
    sender, receiver = socket.socketpair(type=socket.SOCK_DGRAM)
    with sender, receiver:
        attached = struct.pack("HP", len(instructions), ctypes.addressof(changed))
        receiver.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, attached)
        found = {}
        for architecture, call, argument in itertools.product(ARCHITECTURES, CALLS, ARGUMENTS):
            sender.send(struct.pack(">II8xII40x", call, architecture, argument & 0xffffffff, argument >> 32))
            found[architecture, call, argument] = actions[len(receiver.recv(64, socket.MSG_DONTWAIT)) - 1]
    return found


class CompiledFiltersTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.daemon().start()
        shell_image.load(self.node)

    def run_with(self, *flags):
        """-> what its first process may do, which an exec must equal; whether the daemon has compiled its filter"""
        name = self.node.docker("run", "-d", "--network", "none", *flags, shell_image.NAME, "sh", "-c",
                                "(%s) >/tmp/new; mv /tmp/new /tmp/may; exec sleep 99" % TRY)
        show = "until cat /tmp/may 2>&-; do sleep 0.01; done"
        may = self.node.docker("exec", name, "timeout", "30", "sh", "-c", show)
        self.assertEqual(self.node.docker("exec", name, "sh", "-c", TRY), may)
        with open("%s/containers/%s/config.json" % (self.node.data_root, name), encoding="utf-8") as file:
            self.config = json.load(file)
        return may.split()[:-1], "run.oci.seccomp_bpf_data" in self.config.get("annotations", {})

    def rules_are_written(self):
        """-> for each of three containers with the default profile"""
        written = []
        for _ in range(3):
            self.assertEqual(self.run_with()[0], ["mkdir"])
            written.append("syscalls" in self.config["linux"]["seccomp"])
        return written

    def test_the_rules_are_left_out_after_crun_has_used_the_filter(self):
        self.assertEqual(self.rules_are_written(), [True, False, False])
        self.assertEqual(self.run_with("--privileged"), (["unshare", "mkdir"], False))

    def test_a_runtime_that_ignores_the_filter_keeps_getting_the_rules(self):
        with open(self.node.home + "/crun", "w", encoding="utf-8") as file:
            file.write(IGNORING_CRUN % shutil.which("crun"))
        os.chmod(file.name, 0o755)
        self.node.stop()
        self.node.wrapper = ["env", "PATH=%s:%s" % (self.node.home, os.environ["PATH"])]
        self.node.start()
        self.assertEqual(self.rules_are_written(), [True, True, True])
        self.assertIn("run.oci.ignored", self.config["annotations"])

    def test_the_flags_of_a_profile_stay(self):
        profile = self.node.home + "/profile.json"
        self.run_with()
        with open(profile, "w", encoding="utf-8") as file:
            json.dump(self.config["linux"]["seccomp"] | {"flags": ["SECCOMP_FILTER_FLAG_LOG"]}, file)
        for _ in range(3):
            self.assertEqual(self.run_with("--security-opt", "seccomp=" + profile), (["mkdir"], True))
            self.assertEqual(self.config["linux"]["seccomp"]["flags"], ["SECCOMP_FILTER_FLAG_LOG"])

    def test_each_profile_has_its_own(self):
        profile = self.node.home + "/profile.json"
        with open(profile, "w", encoding="utf-8") as file:
            json.dump({"defaultAction": "SCMP_ACT_ALLOW",
                       "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}, file)
        for _ in range(3):
            self.assertEqual(self.run_with("--cap-add", "SYS_ADMIN"), (["unshare", "mkdir"], True))
            self.assertEqual(self.run_with(), (["mkdir"], True))
            self.assertEqual(self.run_with("--security-opt", "seccomp=" + profile), (["unshare"], True))
        self.assertEqual(self.run_with("--security-opt", "seccomp=unconfined"), (["unshare", "mkdir"], False))

    def test_the_filter_decides_as_that_of_crun_except_that_newer_calls_are_missing(self):
        filters = []
        for flags in (("--annotation", "run.oci.seccomp_by_crun=1"), ()):
            name = self.node.docker("run", "-d", "--network", "none", *flags, shell_image.NAME, "sleep", "99")
            with open("%s/crun/%s/seccomp.bpf" % (self.node.exec_root, name), "rb") as file:
                filters.append(file.read())
        expected, ours = map(actions_by_kernel, filters)
        self.assertLess(len(filters[1]), len(filters[0]) / 2)
        self.assertEqual(len(set(expected.values())), 4)  # allow, EPERM, ENOSYS, kill
        native = ARCHITECTURES[0 if os.uname().machine == "x86_64" else 2]
        self.assertEqual((expected[native, 500, 0], ours[native, 500, 0]), (EPERM, ENOSYS))
        newer = [call for (_, call, _), _ in ours.items() - expected.items() if call < NEWER_THAN_LIBSECCOMP]
        self.assertEqual(newer, [])
        self.assertEqual({action for (_, call, _), action in ours.items() - expected.items() if call < 600}, {ENOSYS})
        self.assertEqual([key for key in ours if key[1] >= 600 and ours[key] != expected[key]], [])

    def test_a_filter_of_a_user_is_given_to_no_other_container(self):
        own_filter = ("--annotation", "run.oci.seccomp_bpf_data=" + ALLOW_ALL)
        self.assertEqual(self.run_with(*own_filter)[0], ["unshare", "mkdir"])
        self.assertEqual(self.run_with(), (["mkdir"], True))


if __name__ == "__main__":
    unittest.main()
