"""Commands that use a volume plugin, with the output and the plugin's calls as dockerd 20.10 has them.

Calls that change nothing are left out. In "Mount:one#1", the number stands for the id; ANON is an anonymous volume.
"""
import os
import re
import unittest
from typing import NamedTuple

import shell_image
from lab import Daemon, wait_until
from two_engines import result_of
from volume_plugin import VolumePlugin


class Step(NamedTuple):
    command: str
    output: str
    calls: str = ""
    skein_output: str | None = None  # where Skein differs on purpose
    skein_calls: str | None = None


RUN = "docker run --network none "
ERROR = "Error response from daemon: "
TAKEN = ERROR + "create %s: driver '%s' already has volume '%s': volume name must be unique"
SHOWN = "docker volume inspect -f '{{.Driver}} {{.Scope}} {{.Labels}} {{.Options}} {{.Status}} [{{.Mountpoint}}]' "
MOUNTS = "docker inspect -f '{{range .Mounts}}{{.Name}} {{.Driver}} [{{.Source}}] [{{.Mode}}]{{end}}' "
SEED = "from the image"

STEPS = [
    Step("docker volume create -d rec -o k=v --label l=1 one", "one", "Create:one"),
    Step("docker info -f '{{.Plugins.Volume}}' | sed 's, skein,,'", "[local rec]"),
    Step("docker volume create -d rec -o k=w one; " + SHOWN + "one",
         "one\nrec global map[l:1] map[k:v] map[a:b size:5] []"),
    Step("docker volume create one", TAKEN % ("one", "rec", "one")),
    Step("docker volume create here; docker volume create -d rec here", "here\n" + TAKEN % ("here", "local", "here")),
    Step("docker volume create -d rec -o refuse=hunter2 no",
         ERROR + "create no: VolumeDriver.Create: cannot log in with hunter2", "Create:no",
         skein_output=ERROR + "create no: VolumeDriver.Create: cannot log in with ***"),
    Step("docker volume create -d rec host/share; docker volume rm host/share", "host/share\nhost/share",
         "Create:host/share Remove:host/share"),
    Step("docker volume ls --format '{{.Driver}}:{{.Name}}:{{.Labels}}' | xargs",
         "rec:broken: local:here: rec:one:l=1 rec:theirs:"),
    Step("for f in driver=rec driver=local label=l=1 name=eir; do docker volume ls -q -f $f | xargs; done",
         "broken one theirs\nhere\none\ntheirs"),
    Step("docker volume inspect nope", "[]\n" + ERROR + "get nope: no such volume"),
    Step("docker create --name db --network none -v one:/data sh:1 sleep 1000; " + MOUNTS + "db", "ID\none rec [] []",
         "Mount:one#1 Unmount:one#1"),
    Step("docker cp db:/data/seed - | tar xO", SEED, "Mount:one#2 Unmount:one#2"),
    Step("docker start db; " + SHOWN + "one", "db\nrec global map[l:1] map[k:v] map[a:b size:5] [PLUGIN/one]",
         "Mount:one#3"),
    # dockerd mounts the volume once more, with the container's id.
    Step("docker cp db:/data/seed - | tar xO", SEED, "Mount:one#3 Unmount:one#3", skein_calls=""),
    Step(RUN + "--rm --volumes-from db sh:1 cat /data/seed", SEED, "Mount:one#4 Unmount:one#4"),
    Step("docker volume rm -f one; docker volume ls -q -f dangling=false",
         ERROR + "remove one: volume is in use - [ID]\none"),
    Step("docker restart -t 0 db; docker stop -t 0 db", "db\ndb", "Unmount:one#3 Mount:one#5 Unmount:one#5"),
    Step("echo hi >f; docker cp -q f db:/data/f; docker rm -v db", "db",
         "Mount:one#6 Unmount:one#6 Mount:one#7 Unmount:one#7"),
    Step(RUN + "--rm --mount src=one,dst=/data,volume-nocopy sh:1 cat /data/f", "hi", "Mount:one#8 Unmount:one#8"),
    Step(RUN + "--rm -v theirs:/x sh:1 touch /x/f; " + SHOWN + "theirs",
         "rec global map[] map[] map[a:b size:5] []", "Mount:theirs#9 Unmount:theirs#9"),
    Step(RUN + "--rm --mount src=two,dst=/x,volume-driver=rec,volume-opt=a=b,volume-label=x=y sh:1 true; " + SHOWN +
         "two", "rec global map[x:y] map[a:b] map[a:b size:5] []", "Create:two Mount:two#10 Unmount:two#10"),
    Step(RUN + "--volume-driver rec -v here:/x sh:1 true 2>&1 | head -1",
         "docker: " + TAKEN % ("here", "local", "here")),
    Step(RUN + "--rm --volume-driver rec vol:1 cat /data/seed", SEED,
         "Create:ANON Mount:ANON#11 Unmount:ANON#11 Mount:ANON#12 Unmount:ANON#12 Remove:ANON"),
    Step(RUN + "--rm -v one:/x sh:1 /nope 2>/dev/null; echo $?", "127", "Mount:one#13 Unmount:one#13"),
    # Skein tries when the client attaches, and again when it starts the container.
    # Docker's client keeps the order of --mount, but sends -v in a random order.
    Step(RUN + "--rm --mount src=one,dst=/x --mount src=broken,dst=/y sh:1 true 2>&1 | head -1",
         "docker: " + ERROR + "error while mounting volume '': no disk", "Mount:one#14 Mount:broken#15 Unmount:one#14",
         skein_output="docker: " + ERROR + "error while mounting volume 'broken': VolumeDriver.Mount: no disk",
         skein_calls="Mount:one#14 Mount:broken#15 Unmount:one#14 Mount:one#16 Mount:broken#17 Unmount:one#16"),
    Step("api /system/df | jq -r '.Volumes[].Name'; api /v1.41/volumes/prune -X POST | jq -r '.VolumesDeleted[]'",
         "here\nhere"),
    Step("docker volume rm one; docker volume rm one", "one\n" + ERROR + "get one: no such volume", "Remove:one"),
    Step("docker events --since 1 --until $(date +%s.%N) -f volume=two"
         " --format '{{.Action}}:{{.Actor.Attributes.driver}}' | xargs", "create:rec mount:rec unmount:rec"),
]


def check_steps(test: unittest.TestCase, engine: Daemon, plugin_folder: str, is_skein: bool) -> None:
    shell_image.load(engine, name="sh:1")
    shell_image.load(engine, "VOLUME /data", name="vol:1")
    plugin = VolumePlugin(os.path.join(plugin_folder, "rec.sock"), os.path.join(engine.home, "rec"), "global")
    test.addCleanup(plugin.stop)
    plugin.add("theirs")
    plugin.add("broken")
    plugin.faults["Mount", "broken"] = lambda: b'{"Err": "no disk"}'
    numbers: dict[str, int] = {}

    def changes() -> str:
        words = [call + ":" + re.sub("^[0-9a-f]{64}$", "ANON", name) +
                 ("#%d" % numbers.setdefault(user, len(numbers) + 1) if user else "")
                 for call, name, user in plugin.calls if call in ("Create", "Remove", "Mount", "Unmount")]
        return " ".join(words)

    for step in STEPS:
        output = step.skein_output if is_skein and step.skein_output is not None else step.output
        calls = step.skein_calls if is_skein and step.skein_calls is not None else step.calls
        plugin.calls.clear()
        printed = result_of(engine, "step", step.command)["step"]
        test.assertEqual(printed.replace(plugin.home, "PLUGIN"), output, step.command)
        wait_until(lambda: changes() == calls, lambda: "%s: %s; there are %s" % (step.command, calls, changes()), 10)
    test.assertEqual(plugin.mounted, [])
    test.assertEqual(plugin.options, {"theirs": None, "broken": None, "two": {"a": "b"}})
