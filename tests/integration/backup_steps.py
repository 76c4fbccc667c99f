"""A service with a volume of the driver skein, its backup to a repository, and the rebuilding of its cluster."""
import os
import unittest

import shell_image
from lab import Daemon, wait_until

PASSWORD = "correct horse # battery"
ROWS = "\n".join(str(number) for number in range(1, 1001))


def use_repository(manager: Daemon, name: str, lines: str, password: str = PASSWORD) -> str:
    """Returns the file of the secret, which is saved as on Windows."""
    path = os.path.join(manager.home, name + ".env")
    with open(path, "w", encoding="utf-8-sig", newline="\r\n") as file:
        file.write("# backups\n%s\nexport RESTIC_PASSWORD='%s'\n" % (lines, password))
    manager.docker("secret", "create", name, path)
    manager.skein("setting", "set", "backup.every", "off")
    manager.skein("setting", "set", "backup.secret", name)
    return path


def in_service(node: Daemon, script: str) -> str:
    container = wait_until(lambda: node.docker("ps", "-q", "--filter", r"name=^db\."), "the task of db runs", 90)
    return str(node.docker("exec", container, "sh", "-c", script))


def write_rows(manager: Daemon, owner: Daemon, constraint: str) -> None:
    shell_image.load(manager)
    manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--stop-grace-period", "0s",
                   "--constraint", constraint, "--mount",
                   "src=rows,dst=/rows,volume-driver=skein,volume-opt=copies=1,volume-opt=interval=1s",
                   shell_image.NAME, "sleep", "1000")
    in_service(owner, "cd /rows; seq 1000 >rows; ln -s rows link; chown 70:71 . rows; chmod 750 .; chmod 640 rows")


def check_rebuild(test: unittest.TestCase, empty: Daemon, file: str) -> None:
    """`empty` is in no cluster, and the nodes of the backup are off."""
    said = empty.skein("restore", "--repository", file, "--with-data", "--replace", "--advertise-addr", empty.address)
    test.assertIn("Volume rows is being restored", said)
    test.assertEqual(in_service(empty, "cat /rows/link"), ROWS)
    test.assertEqual(in_service(empty, "stat -c '%u:%g %a' /rows /rows/rows"), "70:71 750\n70:71 640")
    test.assertEqual([name for name in os.listdir(empty.data_root) if name.startswith("restore-")], [])
