"""A service behind Traefik moves in, and its routes answer, with their password."""
import json
import unittest

from lab import Lab, wait_until

# By `openssl passwd -6 -salt salt secret`.
USER = "ana:$6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00"
TRAEFIK = ("--entrypoints.web.address=:80", "--providers.swarm")


class MigrateTraefikTest(unittest.TestCase):
    def test_labels_become_routes(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        old, new = lab.daemon("old").start(), lab.daemon("new").start()
        for node in (old, new):
            node.swarm()
        old.docker("service", "create", "-d", "--no-resolve-image", "--name", "proxy", "--replicas", "0", "--publish",
                   "80:80", "traefik:v3", *TRAEFIK)
        for name, labels in {
            "shop": ("routers.shop.rule=Host(`shop.example`)",
                     "routers.admin.rule=Host(`shop.example`) && PathPrefix(`/admin/`)",
                     "routers.admin.middlewares=staff,strip", "middlewares.staff.basicauth.users=" + USER,
                     "middlewares.strip.stripprefix.prefixes=/admin"),
            "wiki": ("routers.wiki.rule=Host(`wiki.example`)", "routers.wiki.middlewares=sso@file"),
        }.items():
            old.create(name, "--label", "traefik.http.services.%s.loadbalancer.server.port=80" % name,
                       *["--label=traefik.http." + label for label in labels])
        migrate = ("migrate", "--from", "unix://" + old.socket, "--format", "json", "--yes")
        said = new.skein(*migrate, status=1)
        rows = {row["Name"]: row for row in map(json.loads, said.splitlines())}
        self.assertEqual([rows[name]["State"] for name in ("proxy", "shop", "staff-passwords", "wiki")],
                         ["left out", "taken over", "taken over", "not possible"], rows)
        self.assertIn("router wiki: middleware sso@file", rows["wiki"]["Note"])
        self.assertNotIn(USER, said + new.docker("service", "inspect", "shop"))

        def status(path: str, *flags: str) -> str:
            return str(new.curl("-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: shop.example", *flags,
                                "http://127.0.0.1" + path)[1])

        wait_until(lambda: status("/") == "200", "the route")
        self.assertEqual([status("/admin/", *user) for user in ((), ("-u", "ana:wrong"), ("-u", "ana:secret"))],
                         ["401", "401", "200"])
        new.docker("service", "rm", "shop")
        new.skein(*migrate, "shop")  # its secret is there already, and its content is not in the copy of the cluster
        new.skein(*migrate, "--keep-traefik", "wiki")
        self.assertEqual(new.docker("service", "ls", "--format", "{{.Name}}").split(), ["shop", "wiki"])


if __name__ == "__main__":
    unittest.main()
