"""Dockerfiles and build contexts from a seed, in the language that Debian 12's dockerd knows or in today's.

All trees use the same few names, so that every kind of file meets every other kind. Few cases have a RUN: it is slow.
"""
import gzip
import random
from typing import List, NamedTuple

from image_files import Files, archive

NAMES = ["a", "b", "c.txt", "d.txt", "e f"]
ACCOUNTS = {"etc": "d 755 0:0",
            "etc/passwd": "f 644 0:0 root:x:0:0::/root:/bin/sh\nana:x:1000:1001::/home/ana:/bin/sh\n",
            "etc/group": "f 644 0:0 root:x:0:\nana:x:1001:\nstaff:x:50:ana\n"}
WORDS = ["x", "$V", "${V}y", "${W:-z}", "${V:+set}", "${W:+$V}", "'$V'", '"$V $W"', "\\$V", 'a\\ b', '""', "$PATH:/p",
         "${NONE:-${V}}", '"a\\"b"', "$1x", "a$", "é"]
SETTINGS = ["EXPOSE 80 53/UDP", "EXPOSE $PORTS", "EXPOSE 7000-7002/udp", "EXPOSE 8080:81", "VOLUME /a /b/a",
            'VOLUME ["/${V:-v}", "/e f"]', "VOLUME /$V/x", "STOPSIGNAL SIGUSR1", "STOPSIGNAL ${NONE:-9}", "USER ana",
            "USER 7:8", "USER ${NONE:-root}", "USER ana:staff", 'CMD ["a", "$V"]', "CMD a $V", "CMD []",
            'ENTRYPOINT ["e"]', "ENTRYPOINT e 'f'", "ENTRYPOINT []", "MAINTAINER $V <m>", "HEALTHCHECK NONE",
            "HEALTHCHECK --interval=1m30s --retries=2 CMD x $V", 'HEALTHCHECK CMD ["x"]', "CMD [broken",
            'SHELL ["/bin/sh", "-ec"]', "ONBUILD ENV T=$V", "ONBUILD LABEL t=1", "ARG V", "ARG W", "ARG G",
            "ARG TARGETARCH", 'ARG PORTS="90 91/udp"']
COMMANDS = ["env | grep -E '^(V|W|G|PATH|TARGETARCH)=' | sort > /tmp/env", "id -u > /tmp/id; pwd > /tmp/pwd",
            "rm -rf /a /b/a || true", "mkdir -p /a/new && echo 1 > /a/new/f || true", "chmod 700 /b || true",
            "(rm -rf /b && mkdir /b) || true"]


class Case(NamedTuple):
    base: Files
    context: Files
    dockerfile: str
    flags: List[str]


class Generator:
    modes = ["755", "0775", "777"]  # newer versions than this dockerd give fewer rights to missing folders

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.runs = seed % 8 == 0
        self.changes_modes = seed % 3 == 0  # then no file has special bits, which only this dockerd's --chmod keeps
        self.base = self.tree()
        self.context = self.tree()

    def sometimes(self, share: float) -> bool:
        return self.random.random() < share

    def path(self) -> str:
        return "/".join(self.pick(NAMES[:2]) for _ in range(self.pick([0, 0, 1, 2]))) + "/" + self.pick(NAMES)

    def tree(self) -> Files:
        files: Files = {}
        folders = [""]
        for folder in folders:
            count = self.random.randint(0, 3) if folder else self.random.randint(3, 5)
            for name in self.random.sample(NAMES, count):
                path, owner = folder + name, self.pick(["0:0", "0:0", "1000:50", "7:8"])
                kind = self.pick("ddddddddddddddfl" if name in NAMES[:2] and path.count("/") < 2 else "ffffffl")
                if kind == "d":
                    folders.append(path + "/")
                    mode = self.pick(["755", "750", "777" if self.changes_modes else "1777"])
                    files[path] = "d %s %s" % (mode, owner)
                elif kind == "f":
                    mode = self.pick(["644", "600", "755", "750" if self.changes_modes else "4755"])
                    files[path] = "f %s %s %d" % (mode, owner, self.random.random() * 1e6)
                else:
                    target = self.pick(sorted(files)) if files and self.sometimes(0.9) else "no"
                    target = self.pick(["/", "../" * path.count("/")]) + target
                    files[path] = "l 777 %s %s" % (owner, target)
        return files

    def source(self, files: Files) -> str:
        path = self.pick(sorted(files))
        if self.sometimes(0.3):
            return self.pick([".", "/", "*", "*.txt", "?", "a/*", "*/*.txt", "[ab]", "[^a].txt", "no*", "./" + path])
        return path + "/" if files[path][0] == "d" and self.sometimes(0.3) else path

    def copy(self, stages: int) -> str:
        flags, files = [], self.context
        keyword = "ADD" if self.sometimes(0.25) else "COPY"
        if keyword == "COPY" and self.sometimes(0.35):
            earlier = [form % number for number in range(stages) for form in ("s%d", "%d")]
            flags.append("--from=" + self.pick(["BASE"] + earlier))
            files = self.base
        if self.sometimes(0.3):
            flags.append("--chown=" + self.pick(["5", "5:6", "ana", "ana:staff", "1000", "${NONE:-3}:staff", "root"]))
        if self.changes_modes and self.sometimes(0.5):
            flags.append("--chmod=" + self.pick(self.modes))
        sources = [self.source(files) for _ in range(self.pick([1, 1, 1, 2]))]
        if keyword == "ADD" and self.sometimes(0.6):
            sources, flags = ["packed"], []  # newer versions than this dockerd apply --chown to an archive
        fitting = [path for path, text in self.base.items() if text[0] in "dl"] or ["new"]
        target = self.pick([self.path(), self.pick(fitting), "/" + self.pick(fitting), "/new/" + self.pick(NAMES),
                            "new%d" % self.random.randrange(9), ".", "/${V}x"])
        if self.sometimes(0.4) or len(sources) > 1 or any(sign in sources[0] for sign in "*?["):
            target = target.rstrip("/") + "/"
        words = sources + [target]
        needs_json = any(" " in word for word in words) or self.sometimes(0.1)
        return " ".join([keyword] + flags + (['["%s"]' % '", "'.join(words)] if needs_json else words))

    def instruction(self, stages: int) -> str:
        kind = self.pick(["copy"] * 5 + ["pairs", "pairs", "setting", "setting", "workdir"] + ["run"] * 3 * self.runs)
        name = self.pick("VW")
        if kind == "pairs":
            return self.pick(["ENV {0}={1}", "ENV {0} {1} {2}", "ENV {0}={1} W={2}", "LABEL {0}={1} \\\n  k={2}",
                              "ARG {0}={1}"]).format(name, self.pick(WORDS), self.pick(WORDS))
        if kind == "workdir":
            return "WORKDIR " + self.pick([self.pick(NAMES[:2]), "w", "/w/x", "..", "/${V}w"])
        if kind == "run":
            return "RUN " + self.pick(COMMANDS)
        return self.copy(stages) if kind == "copy" else self.pick(SETTINGS)

    def case(self) -> Case:
        lines = ["ARG G=global"]
        for stage in range(self.pick([1, 1, 2, 3])):
            lines.append("FROM %s AS s%d" % (self.pick(["BASE"] + ["s%d" % n for n in range(stage)]), stage))
            lines += [self.instruction(stage) for _ in range(self.random.randint(1, 5))]
        lines.append("LABEL v=$V w=$W g=$G")
        packed = archive(self.tree())
        packed = self.pick([packed, gzip.compress(packed, mtime=0)])
        context = dict(self.context, packed="f 644 0:0 " + packed.decode("latin-1"))
        if self.sometimes(0.25):
            rules = self.random.sample(["*.txt", "**/d.txt", "a/b", "b/*", "!b/a", "!c.txt", "Dockerfile", ".*"], 2)
            context[".dockerignore"] = "f 644 0:0 " + "\n".join(rules)
        flags = [word for flag in (["--build-arg", "V=given"], ["--build-arg", "G=g"], ["--label", "l=$V 'x'"])
                 if self.sometimes(0.3) for word in flag]
        return Case({**self.base, **ACCOUNTS}, context, "\n".join(lines) + "\n", flags)

    def changed(self, case: Case) -> Case:
        """The same case with one small change, which a build must notice although its cache is full."""
        path = self.pick(sorted(self.context))
        kind, mode, owner, content = (case.context[path].split(" ", 3) + [""])[:4]
        if kind == "l" or (kind == "f" and self.sometimes(0.5)):
            content += "x"
        else:
            mode = "775"
        return case._replace(context={**case.context, path: " ".join([kind, mode, owner, content])},
                             flags=case.flags + ["--build-arg", "W=other"])


class NewerGenerator(Generator):
    """Adds here-documents, mounts, the newer flags of COPY and the newer forms of variables."""

    modes = ["755", "0640", "777", "2750", "${NONE:-700}", "+x", "u=rwX,go=rX", "g=u,o-r", "a-w,u+s", "+t"]

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.runs, self.changes_modes = seed % 3 == 0, True

    def word(self) -> str:
        parts = ["*", "?", ".", "a", "g", "e", "$W", "\\*", "\\/"]
        pattern = "".join(self.random.choices(parts, k=self.pick([1, 2])))
        form = self.pick(["#%s", "##%s", "%%%s", "%%%%%s", "/%s/x", "//%s/$W", "//%s/", "-%s", "+%s", ":-%s"])
        return self.pick(["%s", '"%s"', "a%s.", "${NONE-%s}"]) % ("${%s%s}" % (self.pick("VWP"), form % pattern))

    def document(self, start: str, lines: List[str]) -> str:
        """`start` has {} in the place of the here-document."""
        word = self.pick(["<<EOF", "<<'EOF'", '<<-"EOF"', "<<-EOF"])
        return "\n".join([start.format(word)] + [self.pick(["", "\t"]) + line for line in lines] + ["EOF"])

    def mount(self, stages: int) -> str:
        target = self.pick(["/m", "/m/n", "m", "/tmp/m", "/a/m"])
        origin = self.pick(["", "", "from=BASE,"] + ["from=s%d," % number for number in range(stages)])
        source = self.pick(["."] + sorted(self.base if origin else self.context))
        kind = self.pick(["type=tmpfs", "type=cache,id=%d" % self.random.getrandbits(40)] +
                         3 * ["%ssource=%s%s" % (origin, source, self.pick(["", ",rw"]))])
        return 'RUN --mount="%s,target=%s" ls -A %s > /tmp/seen; rm -rf %s/* || true' % (kind, target, target, target)

    def copy(self, stages: int) -> str:
        keyword, rest = super().copy(stages).split(" ", 1)
        flags = ["--link"] if self.sometimes(0.3) else []
        if self.sometimes(0.4):  # only below the sources: see the differences in docs/user/building.md
            rules = self.random.sample(["*/c.txt", "a/*", "**/b/**", "!a/a", "?/?"], 2)
            flags += ["--exclude=" + rule for rule in rules]
        return " ".join([keyword] + flags + [rest])

    def instruction(self, stages: int) -> str:
        kind = self.pick(["older"] * 5 + ["words", "words", "file"] + ["script", "mount", "mount"] * self.runs)
        if kind == "words":
            return "ENV P=a.g*/e.ga\n%s V=%s W=%s" % (self.pick(["ENV", "ARG", "LABEL"]), self.word(), self.word())
        if kind == "file":
            flags = self.pick(["", "", "--chmod=750 ", "--chown=ana ", "--link "])
            return self.document("COPY " + flags + "{} " + self.path() + self.pick(["", "/"]),
                                 [self.pick(WORDS + [self.word(), "# x", ""]) for _ in range(3)])
        if kind == "script":
            return self.document(self.pick(["RUN {}", "RUN --network=none sh {}"]),
                                 self.pick([[], ["#!/bin/sh -e"]]) + self.random.sample(COMMANDS, 2))
        return self.mount(stages) if kind == "mount" else super().instruction(stages)
