"""A service behind Traefik moves in, and its routes answer, with their password."""
import json
import os
import unittest
from pathlib import Path

from lab import Lab, wait_until

# By `openssl passwd -6 -salt salt secret`.
USER = "ana:$6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00"
START = "entryPoints: {web: {address: ':80'}}\nproviders: {swarm: {}, file: {directory: /rules}}\n"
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

    def test_the_files_of_a_running_traefik_are_read(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        old, new = lab.daemon("old").start().swarm(), lab.daemon("new").start().swarm()
        os.mkdir(old.home + "/rules")
        Path(old.home, "rules/a.toml").write_text("[http.middlewares.safe.headers]\nframeDeny = true\n")
        old.docker("config", "create", "start", "-", typed=START)
        old.docker("tag", "skein/whoami:1", "traefik:v3")
        old.create("proxy", "--publish", "80:80", "--config", "src=start,target=/etc/traefik/traefik.yml", "--mount",
                   "type=bind,src=%s/rules,dst=/rules" % old.home, image="traefik:v3")
        old.wait_running("proxy", 1)
        old.create("shop", *["--label=traefik.http." + label for label in (
            "services.shop.loadbalancer.server.port=80", "routers.shop.middlewares=safe@file,apex",
            "routers.shop.rule=Host(`shop.example`) || Host(`www.shop.example`)",
            r"middlewares.apex.redirectregex.regex=^http://www\.(.+)",
            "middlewares.apex.redirectregex.replacement=http://${1}")])
        new.skein("migrate", "--from", "unix://" + old.socket, "--yes", "shop")

        def head(host: str) -> str:
            return str(new.curl("-D-", "-o/dev/null", "-H", "Host: " + host, "http://127.0.0.1/?b")[1])

        wait_until(lambda: " 200 " in head("shop.example"), lambda: head("shop.example"))
        self.assertIn("x-frame-options: DENY", head("shop.example"))
        self.assertIn("location: http://shop.example/?b", head("www.shop.example"))


if __name__ == "__main__":
    unittest.main()
