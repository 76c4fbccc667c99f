"""A seccomp filter is compiled once for each profile, and no container gets that of another profile."""
import base64
import json
import struct
import unittest

import shell_image
from lab import Lab

ALLOW_ALL = base64.b64encode(struct.pack("HBBI", 0x06, 0, 0, 0x7fff0000)).decode()
TRY = "unshare -U true 2>/dev/null && echo unshare; mkdir /tmp/a 2>/dev/null && echo mkdir; rmdir /tmp/a 2>&-; echo end"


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
            return may.split()[:-1], "run.oci.seccomp_bpf_data" in json.load(file).get("annotations", {})

    def test_each_profile_has_its_own(self):
        profile = self.node.home + "/profile.json"
        with open(profile, "w", encoding="utf-8") as file:
            json.dump({"defaultAction": "SCMP_ACT_ALLOW",
                       "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}, file)
        for known in (False, True):
            self.assertEqual(self.run_with("--cap-add", "SYS_ADMIN"), (["unshare", "mkdir"], known))
            self.assertEqual(self.run_with(), (["mkdir"], known))
            self.assertEqual(self.run_with("--security-opt", "seccomp=" + profile), (["unshare"], known))
        self.assertEqual(self.run_with("--security-opt", "seccomp=unconfined"), (["unshare", "mkdir"], False))

    def test_a_filter_of_a_user_is_given_to_no_other_container(self):
        own_filter = ("--annotation", "run.oci.seccomp_bpf_data=" + ALLOW_ALL)
        self.assertEqual(self.run_with(*own_filter)[0], ["unshare", "mkdir"])
        self.assertEqual(self.run_with(), (["mkdir"], False))


if __name__ == "__main__":
    unittest.main()
