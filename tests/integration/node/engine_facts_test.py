"""What programs read of an engine and its containers: limits, the runtime's name, counters, endpoints."""
import json
import os
import subprocess

import shell_image
from lab import wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME
NAME = "com.docker.network.endpoint.ifname"
SYSCTLS = "com.docker.network.endpoint.sysctls"


class EngineFactsTest(OneNodeTest):
    def run_container(self, name, *flags, command=("sleep", "99")):
        self.node.docker("run", "-d", "--name", name, *flags, SHELL, *command)
        self.addCleanup(lambda: self.node.docker("rm", "-f", name, status=None))

    def stats(self, name, *options):
        status, stats = self.node.http("GET", "/containers/%s/stats?%s" % (name, "&".join(("stream=0",) + options)))
        self.assertEqual(status, 200, stats)
        return stats

    def test_info_tells_what_the_kernel_has(self):
        info = self.node.get("/info")
        if info["CgroupVersion"] == "1":
            for key, file in (("MemoryLimit", "memory/memory.limit_in_bytes"),
                              ("SwapLimit", "memory/memory.memsw.limit_in_bytes"),
                              ("OomKillDisable", "memory/memory.oom_control"),
                              ("CpuCfsQuota", "cpu/cpu.cfs_quota_us"), ("CPUShares", "cpu/cpu.shares"),
                              ("CPUSet", "cpuset/cpuset.cpus"), ("PidsLimit", "pids/cgroup.procs")):
                self.assertEqual(info[key], os.path.exists("/sys/fs/cgroup/" + file), key)
        else:
            with open("/sys/fs/cgroup/cgroup.controllers", encoding="ascii") as file:
                controllers = file.read().split()
            for key, controller in (("MemoryLimit", "memory"), ("CPUSet", "cpuset"), ("PidsLimit", "pids")):
                self.assertEqual(info[key], controller in controllers, key)
        self.assertEqual("WARNING: No swap limit support" in info["Warnings"], not info["SwapLimit"])
        self.assertTrue(info["IPv4Forwarding"])

    def test_scripts_that_ask_for_runc_work(self):
        for flags, runtime in (((), "runc"), (("--runtime", "runc"), "runc"),
                               (("--runtime", "io.containerd.runc.v2"), "io.containerd.runc.v2")):
            self.run_container("asked", *flags)
            self.assertEqual(self.node.docker("inspect", "-f", "{{.HostConfig.Runtime}}", "asked"), runtime)
            self.node.docker("rm", "-f", "asked")
        self.assertIn("Default Runtime: runc", self.node.docker("info"))
        self.assertIn("none (crun ", self.node.docker("info"))
        self.node.docker("run", "--rm", "--runtime", "runsc", SHELL, "true", status=125)
        self.assertIn("unknown or invalid runtime name: runsc", self.node.stderr)

    def test_layers_that_images_share_count_once(self):
        self.run_container("adds", command=("sh", "-c", "head -c 1000 /dev/zero > /more; ln -s more /link; sleep 99"))
        self.node.docker("commit", "adds", "derived")
        self.addCleanup(lambda: self.node.docker("rmi", "derived"))
        images = {image["RepoTags"][0]: image for image in self.node.get("/images/json?shared-size=1")}
        base, derived = images[SHELL], images["derived:latest"]
        self.assertEqual((base["SharedSize"], derived["SharedSize"]), (base["Size"], base["Size"]))
        self.assertEqual(derived["Size"], base["Size"] + 1000 + len("more"))
        self.assertEqual(self.node.get("/images/json")[0]["SharedSize"], -1)
        used = self.node.get("/system/df")
        self.assertEqual(used["LayersSize"], derived["Size"])
        self.assertEqual([image["SharedSize"] for image in used["Images"]], [base["Size"]] * 2)

    def test_stats_have_what_the_kernel_counts(self):
        self.run_container("busy", "-m", "64m", "--cpus", "0.2", "--pids-limit", "50", "-v", "/data2",
                           command=("sh", "-c", "head -c 6000000 /dev/zero > /data2/x; echo ok; while :; do :; done"))
        wait_until(lambda: self.node.docker("logs", "busy"), "it has written its file")
        stats = self.stats("busy")
        self.assertGreater(stats["read"], stats["preread"])
        memory = stats["memory_stats"]
        self.assertEqual((memory["limit"], stats["pids_stats"]["limit"]), (64 << 20, 50))
        for name in ("pgfault", "inactive_file", "unevictable"):
            self.assertIn(name, memory["stats"])
        # The kernel adds up these counters in batches for each processor, so some pages may be missing.
        self.assertGreaterEqual(memory["stats"].get("total_cache", memory["stats"].get("file")), 3000000)
        self.assertGreater(stats["cpu_stats"]["throttling_data"]["throttled_periods"], 0)
        self.assertGreater(stats["cpu_stats"]["cpu_usage"]["total_usage"],
                           stats["precpu_stats"]["cpu_usage"]["total_usage"])
        self.assertEqual(list(stats["networks"]), ["eth0"])
        self.run_container("guest", "--network", "container:busy")
        self.assertEqual(list(self.stats("guest", "one-shot=1")["networks"]), ["eth0"])

    def test_stats_of_others(self):
        self.run_container("hosted", "--network", "host")
        self.assertNotIn("networks", self.stats("hosted", "one-shot=1"), "the node's are not the container's")
        self.node.docker("stop", "-t", "0", "hosted")
        stopped = self.stats("hosted")
        self.assertEqual((stopped["memory_stats"], stopped["read"]), ({}, "0001-01-01T00:00:00Z"))
        self.assertIn("0B / 0B", self.node.docker("stats", "--no-stream", "hosted"))

    def test_endpoints_have_their_options(self):
        for command in ("link add wire0 type veth peer name wire1", "link set wire0 up", "link set wire1 up"):
            subprocess.run(["ip", "-n", self.node.netns] + command.split(), check=True)
        for driver, options in (("bridge", ()), ("macvlan", ("-o", "parent=wire0", "--subnet", "10.98.0.0/24"))):
            self.node.docker("network", "create", "-d", driver, *options, "own")
            network = "name=own,driver-opt=%s=lan7,driver-opt=%s=net.ipv4.conf.IFNAME.log_martians=1," \
                      "driver-opt=any=x" % (NAME, SYSCTLS)
            self.run_container("host7", "--network", network, "--link-local-ip", "169.254.9.9")
            self.assertIn("169.254.9.9/16", self.node.docker("exec", "host7", "ip", "addr", "show", "lan7"))
            self.assertEqual(self.node.docker("exec", "host7", "cat", "/proc/sys/net/ipv4/conf/lan7/log_martians"), "1")
            endpoint = json.loads(self.node.docker("inspect", "host7"))[0]["NetworkSettings"]["Networks"]["own"]
            self.assertEqual((endpoint["DriverOpts"]["any"], endpoint["IPAMConfig"]["LinkLocalIPs"]),
                             ("x", ["169.254.9.9"]))
            self.node.docker("network", "disconnect", "own", "host7")
            self.assertNotIn("lan7", self.node.docker("exec", "host7", "ip", "link"))
            self.node.docker("network", "connect", "--driver-opt", NAME + "=lan8", "own", "host7")
            self.assertIn("lan8", self.node.docker("exec", "host7", "ip", "link"))
            self.node.docker("restart", "-t", "0", "host7")
            self.assertIn("lan8", self.node.docker("exec", "host7", "ip", "link"))
            self.node.docker("rm", "-f", "host7")
            self.node.docker("run", "--rm", "--network", "name=own,driver-opt=%s=net.ipv4.tcp_x=1" % SYSCTLS, SHELL,
                             "true", status=125)
            self.assertIn("unrecognised network interface sysctl", self.node.stderr)
            self.node.docker("network", "rm", "own")

    def test_inspect_names_what_was_asked_for(self):
        self.run_container("owner", "-e", "A=b", "--tmpfs", "/t", command=("sh", "-c", "sleep 99"))
        self.run_container("guest", "--network", "container:owner")
        self.run_container("hosted", "--network", "host")
        owner, guest = json.loads(self.node.docker("inspect", "owner", "guest"))
        self.assertEqual(guest["HostConfig"]["NetworkMode"], "container:" + owner["Id"])
        self.assertEqual(owner["HostConfig"]["NetworkMode"], "bridge")
        self.assertEqual(owner["Config"]["Env"][0], "A=b")
        self.assertFalse([each for each in owner["Config"]["Env"] if each.startswith("HOME=")])
        self.assertEqual(owner["Mounts"], [])
        self.assertEqual(self.node.docker("ps", "--format", "{{.Command}}", "-f", "name=owner", "--no-trunc"),
                         "\"sh -c 'sleep 99'\"")
        hosts = json.loads(self.node.docker("network", "inspect", "host"))[0]["Containers"]
        self.assertEqual([each["Name"] for each in hosts.values()], ["hosted"])
        usage = self.node.get("/system/df")["Containers"]
        self.assertEqual(usage[0]["Names"], ["/hosted"], "the newest first")
        self.assertEqual([list(each["NetworkSettings"]["Networks"]) for each in usage], [["host"], [], ["bridge"]])
        self.assertGreater(usage[0]["SizeRootFs"], 0)


class OnTheSwarmsNetworkTest(OneNodeTest):
    def test_endpoints_have_their_options_there_too(self):
        self.node.swarm()
        self.node.docker("network", "create", "-d", "overlay", "--attachable", "far")
        self.assertIn("lan9", self.node.docker("run", "--rm", "--network", "name=far,driver-opt=%s=lan9" % NAME, SHELL,
                                               "ip", "link"))
