"""/metrics, `skein top` and the shipped rules, compared with the kernel's files and checked by promtool."""
import glob
import json
import os
import re
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until

REPOSITORY = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
RULES = REPOSITORY + "/tools/package/skein/prometheus-rules.yml"
SERVICE = "container_label_com_docker_swarm_service_name"
MIB = 1 << 20


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def scrape(node):
    code, text = node.curl("--fail", "http://127.0.0.1:9323/metrics")
    return text if code == 0 else ""


def values(text, name, /, **labels):
    lines = re.findall(r"^%s(\{.*\})? (\S+)$" % name, text, re.MULTILINE)
    return [float(value) for has, value in lines if all('%s="%s"' % each in has for each in labels.items())]


def kernel_cpu_seconds(node, container):
    for path in glob.glob("/sys/fs/cgroup/cpuacct%s/%s/cpuacct.usage" % (node.cgroup, container)):
        return int(read(path)) / 1e9
    return int(read("/sys/fs/cgroup%s/%s/cpu.stat" % (node.cgroup, container)).split()[1]) / 1e6


class FiguresTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.manager, cls.worker = (cls.lab.host(flags=["--metrics-addr", "127.0.0.1:9323"]).start() for _ in range(2))
        cls.manager.docker("swarm", "init", "--advertise-addr", cls.manager.address)
        cls.worker.join(cls.manager)
        shell_image.load(cls.worker)
        cls.run_on_worker("busy", "dd if=/dev/zero of=/dev/shm/x bs=1M count=20; while :; do :; done", "--limit-cpu",
                          "0.05", "--limit-memory", "64M", "--label", "com.docker.stack.namespace=shop")
        cls.run_on_worker("crash", "exit 3", "--restart-delay", "1s", "--restart-max-attempts", "2")
        cls.container = cls.manager.wait_running("busy", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        wait_until(lambda: sum(values(scrape(cls.worker), "container_memory_usage_bytes", **{SERVICE: "busy"}))
                   >= 20 * MIB, "the task has filled its memory", 90)

    @classmethod
    def run_on_worker(cls, name, script, *flags):
        cls.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--constraint",
                           "node.role==worker", "--stop-grace-period", "0s", *flags, shell_image.NAME, "sh", "-c",
                           script)

    def top(self, *flags):
        return [json.loads(line) for line in self.manager.skein("top", "--format", "json", *flags).splitlines()]

    def test_a_worker_serves_what_the_kernel_counts_for_a_task(self):
        before = kernel_cpu_seconds(self.worker, self.container)
        text = wait_until(lambda: (lambda text: values(text, "container_cpu_usage_seconds_total",
                                                       **{SERVICE: "busy"})[0] >= before and text)(scrape(self.worker)),
                          "a sample that is newer than the reading")
        of_task = {SERVICE: "busy", "container_label_com_docker_stack_namespace": "shop"}
        self.assertLessEqual(values(text, "container_cpu_usage_seconds_total", **of_task)[0],
                             kernel_cpu_seconds(self.worker, self.container))
        self.assertEqual(values(text, "container_spec_memory_limit_bytes", **of_task), [64 * MIB])
        self.assertTrue(20 * MIB <= values(text, "container_memory_working_set_bytes", **of_task)[0] <= 64 * MIB)
        self.assertGreater(values(text, "container_cpu_cfs_throttled_periods_total", **of_task)[0], 0)
        self.assertTrue(values(text, "container_network_receive_bytes_total", **of_task))

    def test_the_figures_of_the_machine_are_the_kernels(self):
        text = scrape(self.worker)
        self.assertEqual(values(text, "node_memory_MemTotal_bytes"), [int(read("/proc/meminfo").split()[1]) * 1024])
        self.assertEqual(len(values(text, "node_cpu_seconds_total", mode="idle")),
                         len(re.findall(r"^cpu\d", read("/proc/stat"), re.MULTILINE)))
        disk = os.statvfs(self.worker.data_root)
        self.assertEqual(values(text, "node_filesystem_size_bytes"), [disk.f_blocks * disk.f_frsize])
        self.assertGreater(values(text, "node_network_receive_bytes_total", device="eth0")[0], 0)
        waited = values(text, "node_pressure_cpu_waiting_seconds_total")
        if waited:
            self.assertLessEqual(waited[0], int(re.findall(r"total=(\d+)", read("/proc/pressure/cpu"))[0]) / 1e6)
        else:
            self.assertRaises(OSError, read, "/proc/pressure/cpu")

    def given_up(self):
        return wait_until(lambda: (lambda text: values(text, "skein_problem_start_time_seconds", name="crash",
                                                       code="service-given-up") and text)(scrape(self.manager)),
                          "the service has given up", 90)

    def test_restarts_replicas_and_consensus_are_counted(self):
        text = self.given_up()
        wait_until(lambda: values(scrape(self.worker), "skein_service_restarts_total", service="crash") == [2],
                   "a sample with both restarts; a node reuses one for a second")
        self.assertEqual(values(text, "skein_service_running_tasks", service="crash"), [0])
        self.assertEqual(values(text, "skein_service_desired_tasks", service="crash"), [1])
        self.assertEqual(values(text, "skein_problems", severity="critical"), [1])
        for name in ("skein_raft_has_leader", "skein_raft_voters", "skein_raft_reachable_voters"):
            self.assertEqual(values(text, name), [1], name)
        for name in ("skein_raft_term", "skein_log_index", "skein_log_used_bytes"):
            self.assertGreater(values(text, name)[0], 0, name)

    def test_the_rules_pass_promtool_and_name_only_metrics_that_are_served(self):
        for words in (["check", "rules", RULES],
                      ["test", "rules", REPOSITORY + "/tests/data/prometheus/alert_cases.yml"]):
            done = subprocess.run(["promtool", *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for alert in re.findall(r"alert: (\w+)", read(RULES)):
            self.assertIn("alertname: " + alert + "\n", read(REPOSITORY + "/tests/data/prometheus/alert_cases.yml"))
        served = set(re.findall(r"^# TYPE (\w+)", self.given_up() + scrape(self.worker), re.MULTILINE))
        named = set(re.findall(r"\b(?:skein|swarm|node|container|machine)_\w+", read(RULES)))
        self.assertGreater(len(named), 10)
        self.assertEqual(named - served, set())
        self.assertEqual({name for name in served if name not in read(REPOSITORY + "/docs/user/metrics.md")
                          and "_pressure_" not in name}, set())

    def test_promtool_reads_the_metrics(self):
        for text in (self.given_up(), scrape(self.worker)):
            done = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True,
                                  check=False)
            # Its advice on style is about names that swarmkit and node_exporter have chosen.
            self.assertEqual([line for line in done.stderr.splitlines()
                              if not line.startswith(("swarm_manager_", "node_memory_"))], [])
            series = [line.rsplit(" ", 1)[0] for line in text.splitlines() if not line.startswith("#")]
            self.assertEqual(len(series), len(set(series)))

    def test_top_shows_nodes_services_and_tasks_of_other_nodes(self):
        self.assertRegex(self.manager.skein("top"), r"(?s)^NODE .*\n\nSERVICE .*\nbusy +1 .*\n\nTASK .*\nbusy\.1\.")
        self.assertCountEqual([row["Node"] for row in self.top("--only", "nodes")], ["node1", "node2"])
        task, = self.top("--only", "tasks", "--service", "busy")
        self.assertEqual(task["Node"], "node2")
        self.assertRegex(task["MemUsage"], r"^2\d(\.\d+)?MiB / 64MiB$")
        wait_until(lambda: 0.005 < self.top("--service", "busy")[0]["Tasks"][0]["CPUCores"] < 0.1, "its CPU limit")
        self.assertEqual(self.top("--only", "tasks", "--node", "node1"), [])

    def test_top_refuses_what_makes_no_sense(self):
        for flags, status, told in ((["--service", "none"], 1, "not found"), (["--history", "2d"], 1, "24 hours"),
                                    (["--only", "x"], 125, "--only"), (["--watch", "web"], 125, "without a container"),
                                    (["--format", "{{.Node}}"], 125, "--only")):
            self.manager.skein("top", *flags, status=status)
            self.assertIn(told, self.manager.stderr)
        self.worker.skein("top", status=1)
        self.assertIn("not a swarm manager", self.worker.stderr)

    def test_the_history_of_a_service_outlasts_its_tasks(self):
        self.run_on_worker("brief", "sleep 999")
        wait_until(lambda: self.top("--only", "tasks", "--service", "brief"), "it is measured")
        self.manager.docker("service", "scale", "-d", "brief=0")
        wait_until(lambda: not self.top("--only", "tasks", "--service", "brief"), "it has ended")
        for span in ("1h", "24h"):
            self.assertNotEqual(self.top("--history", span, "--service", "brief")[-1]["MemUsage"], "0B")
        self.assertTrue(self.top("--history", "1h", "--node", "node1"))


if __name__ == "__main__":
    unittest.main()
