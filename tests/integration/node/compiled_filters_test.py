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
        """-> what its first process may do, which an exec must equal; whether its filter was compiled before"""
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
        self.assertEqual(self.rules_are_written(), [True, True, False])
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
        for known in (False, True, True):
            self.assertEqual(self.run_with("--security-opt", "seccomp=" + profile), (["mkdir"], known))
            self.assertEqual(self.config["linux"]["seccomp"]["flags"], ["SECCOMP_FILTER_FLAG_LOG"])

    def test_each_profile_has_its_own(self):
        profile = self.node.home + "/profile.json"
        with open(profile, "w", encoding="utf-8") as file:
            json.dump({"defaultAction": "SCMP_ACT_ALLOW",
                       "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}, file)
        for known in (False, True, True):
            self.assertEqual(self.run_with("--cap-add", "SYS_ADMIN"), (["unshare", "mkdir"], known))
            self.assertEqual(self.run_with(), (["mkdir"], known))
            self.assertEqual(self.run_with("--security-opt", "seccomp=" + profile), (["unshare"], known))
        self.assertEqual(self.run_with("--security-opt", "seccomp=unconfined"), (["unshare", "mkdir"], False))

    def test_the_shortened_filter_decides_each_call_as_that_of_libseccomp(self):
        filters = []
        for _ in range(2):
            name = self.node.docker("run", "-d", "--network", "none", shell_image.NAME, "sleep", "99")
            with open("%s/crun/%s/seccomp.bpf" % (self.node.exec_root, name), "rb") as file:
                filters.append(file.read())
        compiled, shortened = filters
        self.assertLess(len(shortened), len(compiled) / 2)
        expected = actions_by_kernel(compiled)
        self.assertEqual(len(set(expected.values())), 4)  # allow, EPERM, ENOSYS, kill
        self.assertEqual(actions_by_kernel(shortened).items() - expected.items(), set())

    def test_a_filter_of_a_user_is_given_to_no_other_container(self):
        own_filter = ("--annotation", "run.oci.seccomp_bpf_data=" + ALLOW_ALL)
        self.assertEqual(self.run_with(*own_filter)[0], ["unshare", "mkdir"])
        self.assertEqual(self.run_with(), (["mkdir"], False))


if __name__ == "__main__":
    unittest.main()
