"""Types docs/user/first-application.md. Tests have no network, so the two images that the page takes from Docker Hub
are made of this machine's PostgreSQL and BusyBox."""
import glob
import os
import re
import shutil
import subprocess
import unittest

import readme_test
from lab import BUILD

PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/bin"))
# Does what the page needs of the official image's entrypoint.
ENTRYPOINT = """#!/bin/sh -e
[ "$1" = postgres ] || exec "$@"
chown postgres "$PGDATA" && chmod 700 "$PGDATA"
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  su postgres -c "{0}/initdb --no-sync --no-locale --pwfile $POSTGRES_PASSWORD_FILE"
  echo host all all all scram-sha-256 >>"$PGDATA/pg_hba.conf"
fi
exec su postgres -c "exec {0}/postgres -h 0.0.0.0 -k /tmp"
""".format(PROGRAMS)
FILES = {"entrypoint": ENTRYPOINT, "etc/passwd": "root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n",
         "etc/group": "root:x:0:\npostgres:x:999:\n"}
CHANGES = ['ENTRYPOINT ["/entrypoint"]', 'CMD ["postgres"]', "STOPSIGNAL SIGINT", "EXPOSE 5432",
           "ENV PGDATA=/var/lib/postgresql/data PATH=/usr/local/bin:/bin:" + PROGRAMS,
           "VOLUME /var/lib/postgresql/data"]


def copy_postgresql(root):
    programs = [PROGRAMS + "/" + name for name in ("postgres", "initdb", "psql", "pg_isready")]
    programs += [os.path.dirname(PROGRAMS) + "/lib/" + name for name in ("plpgsql.so", "dict_snowball.so")]
    libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd"] + programs, text=True))
    for path in set(programs + libraries + ["/bin/busybox", "/etc/ld.so.cache"]):
        os.makedirs(root + os.path.dirname(path), exist_ok=True)
        shutil.copy(path, root + path)
    for folder in ("/usr/share/postgresql", "/usr/share/zoneinfo/Etc"):
        shutil.copytree(folder, root + folder, ignore_dangling_symlinks=True)
    for applet in ("sh", "su", "cat", "head", "chown", "chmod"):
        os.symlink("busybox", root + "/bin/" + applet)
    for folder in ("/tmp", "/var/lib/postgresql/data"):
        os.makedirs(root + folder)
    os.chmod(root + "/tmp", 0o1777)
    for name, text in FILES.items():
        with open(root + "/" + name, "w", encoding="ascii") as file:
            file.write(text)
    os.chmod(root + "/entrypoint", 0o755)


class FirstApplicationTest(readme_test.DocumentCase):
    page_seconds = 240

    def import_image(self, name, root, path, changes=()):
        flags = [word for change in changes for word in ("--change", change)]
        self.inside(["sh", "-c", 'tar -c -C "$0" %s | docker import "$@"' % path, root, *flags, "-", name],
                    DOCKER_HOST=self.own("unix:///run/skein/docker.sock"))

    def show_tasks(self):
        script = "for name in $($0 service ls -q); do $0 service ps --no-trunc $name; $0 service logs $name; done; true"
        print(self.inside(["sh", "-c", script, BUILD + "/bin/skein"]))

    def test_the_page(self):
        self.paths.append(("/tmp/guestbook", self.node.home + "/guestbook"))
        self.start()
        root = self.node.home + "/postgres"
        copy_postgresql(root)
        self.import_image("postgres:15", root, ".", CHANGES)
        self.import_image("busybox:musl", root, "bin/busybox")
        try:
            self.type_user_page("docs/user/first-application.md")
        finally:
            self.show_tasks()
        self.quickstart("--stop")
        self.assertEqual(self.node.mounts(), [])


if __name__ == "__main__":
    unittest.main()
