"""The catalog names tasks after their image, or by a setting after their service."""
import json
import subprocess
import unittest

from lab import Lab, wait_until


class CatalogNamesTest(unittest.TestCase):
    def test_a_setting_tells_two_services_of_one_image_apart(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon(flags=["--catalog-addr", "127.0.0.1:8500", "--catalog-dns", "127.0.0.1:8600"]).start().swarm()
        node.create("shop_front", "--publish", "8081:80")
        node.create("shop_back", "--publish", "8082:80")
        node.create("named", "--publish", "8083:80", "--label", "SERVICE_NAME=chosen")

        def names_become(*names):
            def listed():
                return sorted(json.loads(node.curl("127.0.0.1:8500/v1/catalog/services")[1]))
            wait_until(lambda: listed() == list(names), listed)

        names_become("chosen", "whoami")
        node.skein("setting", "set", "catalog.service-names", "on")
        names_become("chosen", "shop_back", "shop_front")
        node.stop()
        node.start()
        names_become("chosen", "shop_back", "shop_front")
        dig = ["nsenter", "--net=/run/netns/" + node.netns, "dig", "@127.0.0.1", "-p", "8600", "+short",
               "shop_back.service.consul", "SRV"]
        wait_until(lambda: " 8082 " in subprocess.check_output(dig, text=True), "DNS has the name")
        node.skein("setting", "set", "catalog.service-names", "off")
        names_become("chosen", "whoami")
