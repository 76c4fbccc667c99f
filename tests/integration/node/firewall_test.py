"""What a node's neighbours can reach, and how Skein works beside other firewall rules."""
import os
import time
import unittest

import old_engine
import shell_image
from lab import binary, wait_until
from two_networks import FAR, NODE, NODE_FAR, SHELL, TwoNetworks, connects, run


class AsDockerTest(TwoNetworks):
    """The same commands and results with both engines."""

    def check(self):
        self.node.start()
        self.serve()
        self.is_no_router()
        address = self.node.docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", "web")
        self.node.docker("exec", "-d", "web", "httpd", "-f", "-p", "81")
        self.reaches(self.node.netns, address, 81)
        self.assertFalse(connects(self.near, address, 81), "a port that is not published")
        self.on_node("iptables -I DOCKER-USER -s %s -p tcp --dport 80 -j DROP" % self.near_address)
        self.assertFalse(connects(self.near, NODE, 8080))
        self.reaches(self.far, NODE_FAR, 8080)
        self.on_node("iptables -D DOCKER-USER 1; iptables -I DOCKER-USER -i eth0 -o eth1 -j ACCEPT;"
                     "iptables -I DOCKER-USER -i eth1 -o eth0 -j ACCEPT")
        self.reaches(self.near, FAR, 80)

    def test_skein(self):
        self.prepare()
        self.check()

    def test_the_other_engine(self):
        self.prepare(kind=old_engine.engine_kind())
        self.check()


class FirewallTest(TwoNetworks):
    def setUp(self):
        self.prepare()

    def test_ports_on_one_address_stay_there(self):
        self.node.start()
        gateway = self.node.docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", "bridge")
        inside = self.serve("-p", "127.0.0.1:8081:80", "-p", gateway + ":8082:80", "-p", NODE_FAR + ":8083:80")
        run(self.near, "ip addr del 127.0.0.1/8 dev lo; sysctl -w net.ipv4.conf.all.route_localnet=1")
        for address, port, client in (("127.0.0.1", 8081, self.node.netns), (gateway, 8082, inside),
                                      (NODE_FAR, 8083, self.far)):
            self.reaches(client, address, port)
            self.reaches(self.node.netns, address, port)
            self.assertFalse(connects(self.near, address, port), address)
        self.reaches(inside, NODE_FAR, 8083)
        self.reaches(self.near, NODE_FAR, 8080)
        self.assertNotIn("not applied", self.node.log())

    def test_no_router_after_restarts_and_flushes_and_all_is_undone(self):
        self.node.start()
        self.serve()
        self.node.kill()
        self.node.start()
        self.is_no_router()
        self.on_node("nft flush ruleset")
        self.reaches(self.near, NODE, 8080)
        self.is_no_router()
        self.node.stop()
        self.is_no_router()
        self.on_node("%s cleanup --data-root %s --exec-root %s --cgroup-parent %s" %
                     (binary("skeind"), self.node.data_root, self.node.exec_root, self.node.cgroup))
        self.assertEqual(self.on_node("iptables -S; sysctl -n net.ipv4.ip_forward"),
                         "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n0\n")

    def test_each_reload_of_another_firewall_has_ten_seconds_to_create_the_users_chain(self):
        self.node.start()
        self.serve()
        self.on_node("nft flush ruleset")
        wait_until(lambda: "SKEIN-FORWARD" in self.on_node("iptables -S"), "Skein's chain is back")
        time.sleep(3)  # a part of the first reload's time
        reloaded = time.monotonic()
        self.on_node("nft flush ruleset")
        wait_until(lambda: "DOCKER-USER" in self.on_node("iptables -S"), "the user's chain is back", 60)
        self.assertGreaterEqual(time.monotonic() - reloaded, 10)

    def test_no_router_without_iptables_unless_it_is_wanted(self):
        os.symlink("/bin/false", os.path.join(self.node.home, "iptables"))
        self.node.wrapper = ["env", "PATH=%s:%s" % (self.node.home, os.environ["PATH"])]
        self.node.start()
        self.serve()
        self.node.kill()
        self.node.start()
        self.is_no_router()
        self.assertIn("cannot update iptables", self.node.log())
        self.assertNotIn("not applied", self.node.log())
        self.node.stop()
        self.node.wrapper = []
        self.node.start()
        self.is_no_router()
        self.node.stop()
        self.node.flags.append("--ip-forward-no-drop")
        self.node.start()
        self.reaches(self.near, FAR, 80)

    def test_a_router_stays_one_and_keeps_containers_private_by_ipv6(self):
        self.on_node("sysctl -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1;"
                     "ip addr add fd77::1/64 dev eth0 nodad")
        run(self.near, "ip addr add fd77::99/64 dev eth0 nodad; ip -6 route add default via fd77::1")
        self.node.start()
        shell_image.load(self.node)
        self.reaches(self.near, FAR, 80)
        self.node.docker("network", "create", "--ipv6", "--subnet", "fd01::/64", "six")
        self.node.docker("run", "-d", "--name", "web", "--network", "six", "--ip6", "fd01::7", "--cap-add", "NET_ADMIN",
                         SHELL, "httpd", "-f")
        self.node.docker("exec", "web", "ip", "-6", "route", "add", "default", "via", "fd01::1")
        wait_until(lambda: self.node.docker("exec", "web", "sh", "-c", "ping -c 1 -w 1 fd77::99 >/dev/null && echo yes",
                                            status=None), "the container reaches the neighbour")
        self.reaches(self.node.netns, "fd01::7", 80)
        self.assertFalse(connects(self.near, "fd01::7", 80))
        self.assertEqual(self.on_node("sysctl -n net.ipv6.conf.docker0.accept_ra"), "0\n")
        self.assertNotIn("not applied", self.node.log())

    def test_the_users_chain_holds_for_ipv6_clients(self):
        self.on_node("ip addr add fd77::1/64 dev eth0 nodad")
        run(self.near, "ip addr add fd77::99/64 dev eth0 nodad")
        self.node.start()
        self.serve("-p", "8081:80")
        self.reaches(self.near, "fd77::1", 8080)
        rule = "DOCKER-USER -i eth0 ! -s 192.0.2.0/24 -p tcp -m conntrack --ctorigdstport 8080 --ctdir ORIGINAL -j DROP"
        self.on_node("iptables -I " + rule)
        wait_until(lambda: not connects(self.near, "fd77::1", 8080), "the port is closed by IPv6, too")
        self.reaches(self.near, "fd77::1", 8081)
        self.reaches(self.node.netns, "::1", 8080)
        self.on_node("ip6tables -I DOCKER-USER -s fd77::99 -j ACCEPT")
        self.reaches(self.near, "fd77::1", 8080)
        self.on_node("ip6tables -F DOCKER-USER; iptables -I DOCKER-USER -i eth0 -p tcp -j DROP")
        wait_until(lambda: not connects(self.near, "fd77::1", 8081), "all ports are closed")
        self.node.docker("run", "-d", "--stop-signal", "KILL", "-p", "8082:80", SHELL, "httpd", "-f")
        self.assertFalse(connects(self.near, "fd77::1", 8082), "a new port is closed from the start")
        self.on_node("iptables -F DOCKER-USER")
        self.reaches(self.near, "fd77::1", 8082)
        self.on_node("ip6tables -I DOCKER-USER -j DROP")
        self.assertFalse(connects(self.near, "fd77::1", 8082), "a rule of ip6tables holds at once")
        self.node.docker("rm", "-f", *self.node.docker("ps", "-q").split())
        wait_until(lambda: "SKEIN" not in self.on_node("ip6tables -S"), "Skein's rules are gone")

    def test_beside_the_rules_of_others(self):
        """Rules that drop everything give way to containers, and rules that name somebody hold."""
        self.on_node("iptables -P FORWARD DROP; iptables -A FORWARD -s %s -p tcp --syn -j DROP;"
                     "iptables -A FORWARD -j REJECT" % FAR)
        self.node.start()
        inside = self.serve()
        self.assertFalse(connects(self.far, NODE_FAR, 8080))
        self.on_node("iptables-legacy -P FORWARD DROP")
        self.reaches(self.near, NODE, 8080)
        self.reaches(inside, FAR, 80)
        self.node.docker("network", "create", "later")
        self.node.docker("run", "--rm", "--network", "later", SHELL, "ping", "-c", "1", "-w", "20", self.near_address)

    def test_with_the_routes_of_a_vpn(self):
        for route in ("0.0.0.0/1", "128.0.0.0/1", "172.16.0.0/12", "172.18.0.0/16", "192.168.0.0/16"):
            self.on_node("ip route add %s via %s" % (route, FAR))
        self.node.start()
        self.serve()
        self.node.docker("network", "create", "any")
        self.node.docker("network", "create", "--subnet", "10.5.0.0/24", "chosen")
        self.node.docker("network", "create", "--subnet", "172.18.0.0/16", "taken", status=1)
        self.assertEqual(self.on_node("ip route show 172.18.0.0/16").split()[1:], ["via", FAR, "dev", "eth1"])
        self.on_node("ip route del 172.16.0.0/12; ip route add 172.16.0.0/13 via " + FAR)
        self.node.docker("network", "create", "beside")
        self.assertEqual(self.node.docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", "beside"),
                         "172.24.0.0/16")


if __name__ == "__main__":
    unittest.main()
