"""What each instruction of a Dockerfile does, and `skein build`.

The expected values are those of dockerd's BuildKit, and of the Dockerfile reference for --parents and for the files
that --exclude leaves out. recorded_builds_test.py has more cases.
"""
import concurrent.futures
import gzip
import hashlib
import json
import os
import shutil
import subprocess
import sys
import textwrap
import unittest
from urllib.parse import quote

import build_sources
import image_files
import shell_image
from lab import binary, wait_until
from one_node import OneNodeTest

FROM_SHELL = "FROM %s\n" % shell_image.NAME
BASE = {"etc": "d 755 0:0", "etc/passwd": "f 644 0:0 ana:x:1000:1001::/:\n", "etc/group": "f 644 0:0 staff:x:50:\n",
        "usr": "d 755 0:0", "usr/lib": "d 711 7:8", "usr/lib/x.1": "l 777 0:0 x.2", "usr/lib/x.2": "f 4755 7:8 x",
        "lib": "l 777 0:0 usr/lib", "later": "l 777 0:0 /opt/later"}
CONTEXT = {"f": "f 640 5:6 f", "d": "d 700 5:6", "d/a.txt": "f 644 0:0 a", "d/sub": "d 750 0:0",
           "d/sub/b.go": "f 755 0:0 b", "d/up": "l 777 0:0 ../f"}
F, A, B, UP, FOLDER = "f 640 0:0 f", "f 644 0:0 a", "f 755 0:0 b", "l 777 0:0 ../f", "d 755 0:0"
LOCKED_REGISTRY = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_known = self.headers["Authorization"] == "Basic YW5hOnB3"
        self.send_response(401 if not is_known else 200 if self.path == "/v2/" else 404)
        self.send_header("WWW-Authenticate", 'Basic realm="test"')
        self.end_headers()
        self.wfile.write(b'{"errors":[{"code":"MANIFEST_UNKNOWN","message":"the login is right"}]}' * is_known)
http.server.HTTPServer(("127.0.0.1", 8098), Handler).serve_forever()
"""
LISTS_ARGUMENTS = """
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        os.system("for pid in $(ip netns pids $(ip netns identify)); do cat /proc/$pid/cmdline; done >> arguments")
        self.send_error(404)
http.server.HTTPServer(("127.0.0.1", 8098), Handler).serve_forever()
"""


def file_of(text):
    return "f 644 0:0 " + (text if isinstance(text, str) else text.decode("latin-1"))


class Builds(OneNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node.http("POST", "/images/create?fromSrc=-&repo=base", image_files.archive(BASE))

    def post(self, dockerfile, query="", context=None):
        files = {**(CONTEXT if context is None else context), "Dockerfile": file_of(textwrap.dedent(dockerfile))}
        return self.node.http("POST", "/build?forcerm=1&" + query, image_files.archive(files), raw=True)[1]

    def image_in(self, answer):
        self.assertIn("Successfully built", answer)
        self.said = answer
        return [line["aux"]["ID"] for line in map(json.loads, answer.splitlines()) if "aux" in line][-1]

    def build(self, *arguments, **named):
        """-> the files and the configuration."""
        return image_files.read_image(self.node.socket, self.image_in(self.post(*arguments, **named)))

    def changes(self, steps, *arguments, **named):
        files = self.build("FROM base\n" + textwrap.dedent(steps), *arguments, **named)[0]
        return {path: text for path, text in files.items() if BASE.get(path) != text}

    def folder(self, files):
        path = os.path.join(self.node.home, self.id())
        image_files.write(path, files)
        return path


class FileStepsTest(Builds):
    def test_copy(self):
        content = {"t": FOLDER, "t/a.txt": A, "t/sub": "d 750 0:0", "t/sub/b.go": B, "t/up": UP}
        for steps, changes in {
            "COPY d /t": content,
            "VOLUME /v\nCOPY f /v/": {"v": FOLDER, "v/f": F},
            "COPY d/up /": {"up": F},
            "COPY d/u* /t": {"t": F},
            "COPY --from=base /lib/x.1 /": {"x.1": "f 4755 7:8 x"},
            "COPY f /lib": {"usr/lib/f": F},
            "COPY f /lib/x.1": {"usr/lib/x.2": F},
            "COPY f /later/": {"opt": FOLDER, "opt/later": FOLDER, "opt/later/f": F},
            "COPY f none* /": {"f": F},
            "COPY none* /t/": {},
            "COPY [^a-e] [!f] /": {"f": F},
            "COPY d/sub /usr/lib": {"usr/lib/b.go": B},
            "COPY --chown=ana f /t/": {"t": "d 755 1000:1001", "t/f": "f 640 1000:1001 f"},
            "COPY --chown=9 --chmod=4711 f /": {"f": "f 4711 9:9 f"},
            "COPY --chmod=u=rwX,go=rX d /t": {**content, "t/sub": FOLDER},
            "USER ana:staff\nWORKDIR /t/w/\nCOPY f .": {"t": "d 755 1000:50", "t/w": "d 755 1000:50", "t/w/f": F},
            "COPY --exclude=*.txt --exclude=**/*.go d /t": {"t": FOLDER, "t/sub": "d 750 0:0", "t/up": UP},
            "COPY --exclude=*.txt d/[au]* /": {"up": F},
            "ARG P=sub\nCOPY --exclude=/$P d /": {"a.txt": A, "up": UP},
            "COPY --parents d/**/*.go f /": {"d": "d 700 0:0", "d/sub": "d 750 0:0", "d/sub/b.go": B, "f": F},
            "COPY --parents d/./sub /": {"sub": "d 750 0:0", "sub/b.go": B},
            "ARG V=1\nCOPY <<A <<-'B' /\n\"$V\" \\$V\nA\n\t# $V\n\tB":
                {"A": file_of('"1" $V\n'), "B": file_of("# $V\n")},
        }.items():
            with self.subTest(steps):
                self.assertEqual(self.changes(steps), changes)

    def test_refusals_name_their_cause(self):
        for steps, why in {
            "COPY d /etc/passwd": "not a directory",
            "COPY f d/a.txt /t": "must be a directory and end with a /",
            "COPY --from=base /usr /": "cannot copy to non-directory: /lib",
            "COPY f none/* /": "stat none: file does not exist",
            "COPY --from=base /lat* /": "later is a symbolic link to /opt/later: file does not exist",
            "COPY --parents none /": "file not found",
            "COPY --chown=nobody f /": "unable to convert uid/gid",
            "COPY --chmod=999 f /": "invalid chmod parameter",
            "COPY --nope f /": "line 2: unknown flag: --nope",
            "COPY f /.wh.etc": "such a name removes a file",
            "COPY --from=b f /\nFROM base AS b\nCOPY --from=0 f /": "must be defined before",
            "ADD --checksum=sha256:0 f /": "requires exactly one source",
            "ADD git@localhost:a.git /": "by SSH are not supported",
            "RUN --mount=type=ssh,required true": "line 2: --mount=type=ssh is not supported",
            "RUN --security=insecure true": "--security=insecure is not supported",
            "RUN --network=host true": "unless the build has --network host",
            "RUN --mount=type=secret,id=a,required true": "secret a: not found",
            "RUN <<EOF\ntrue": "unterminated heredoc",
            "STOPSIGNAL NONE": "Invalid signal",
        }.items():
            with self.subTest(steps):
                self.assertIn(why, self.post("FROM base\n" + steps))

    def test_add_keeps_the_owners_in_an_archive(self):
        context = {"t": file_of(gzip.compress(image_files.archive({"lib": "f 600 3:4 in"})))}
        self.assertEqual(self.changes("ADD t /", context=context), {"lib": "f 600 3:4 in"})
        self.assertEqual(self.changes("ADD --chown=1:2 t /", context=context), {"lib": "f 600 1:2 in"})
        self.assertEqual(list(self.changes("ADD --unpack=false t /", context=context)), ["t"])

    def test_add_says_what_it_does_not_do(self):
        packed = gzip.compress(image_files.archive({"in": A}))
        context = {"t": file_of(packed), "cut": file_of(packed[:20])}
        self.assertEqual(sorted(self.changes("ADD --chmod=700 --exclude=in t cut /", context=context)), ["cut", "in"])
        for warning in ("--chmod does not apply", "--exclude does not apply", "cut is copied as a file"):
            self.assertIn("[Warning] " + warning, self.said)

    def test_the_dockerfile_may_have_its_own_ignore_rules(self):
        context = {**CONTEXT, "Dockerfile.dockerignore": file_of("\xef\xbb\xbf*\r\n!d/**/*.go\r\n")}
        self.assertEqual(sorted(self.changes("COPY . /", context=context)), ["d", "d/sub", "d/sub/b.go"])

    def test_an_archive_may_lack_its_padding_but_no_content(self):
        whole = image_files.archive({"Dockerfile": file_of("FROM base\nUSER abc")})[:512 + 18]
        self.assertIn("Successfully built", self.node.http("POST", "/build", whole, raw=True)[1])
        self.assertIn("Truncated", self.node.http("POST", "/build", whole[:-1], raw=True)[1])


class ConfigurationTest(Builds):
    def test_settings(self):
        config = self.build("""\
            FROM scratch
            ENV PATH=/app:$PATH D=/data F=a.tar.gz
            ARG PORTS="53/UDP 8080:80"
            EXPOSE $PORTS
            VOLUME ["${D}"]
            MAINTAINER $D
            LABEL a=${F%%.*} b=${F#*.} c=${F//./-}
            """, "labels=" + quote(json.dumps({"typed": "$D\n'"})))[1]
        self.assertEqual(config["Env"][0], "PATH=/app:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
        self.assertEqual((sorted(config["ExposedPorts"]), list(config["Volumes"])), (["53/udp", "80/tcp"], ["/data"]))
        self.assertEqual(config["Labels"], {"a": "a", "b": "tar.gz", "c": "a-tar-gz", "typed": "$D\n'"})
        self.assertEqual(config["author"], "$D")

    def test_stages_inherit_arguments_and_only_needed_ones_are_built(self):
        config = self.build("""\
            FROM base AS first
            ENV A=env B=env
            ARG A=arg C=arg
            LABEL first=$A
            FROM base AS unused
            RUN --mount=type=ssh,required false
            FROM first
            LABEL last=$A-$C
            """)[1]
        self.assertEqual((config["Labels"], config["Env"][-2:]), ({"first": "arg", "last": "env-arg"},
                                                                  ["A=env", "B=env"]))
        self.assertIn("Step 6/6", self.said)

    def test_a_trigger_may_need_a_stage_and_have_a_here_document(self):
        self.build("FROM base\nONBUILD COPY --from=files /f /\nONBUILD COPY <<EOF /g\ng\nEOF\n", "t=triggers")
        files = self.build("FROM scratch AS files\nCOPY f /\nFROM triggers")[0]
        self.assertEqual((files["f"], files["g"]), (F, file_of("g\n")))

    def test_another_platform(self):
        config = self.build("""\
            FROM --platform=$BUILDPLATFORM base AS tools
            FROM scratch
            ARG TARGETARCH TARGETPLATFORM BUILDOS
            COPY --from=tools /etc /
            LABEL l="$TARGETARCH $TARGETPLATFORM $BUILDOS"
            """, "platform=linux/s390x")[1]
        self.assertEqual((config["architecture"], config["Labels"]["l"]), ("s390x", "s390x linux/s390x linux"))
        self.node.docker("tag", "base", "127.0.0.1:1/base")
        self.assertIn("not for linux/s390x", self.post("FROM --platform=linux/s390x 127.0.0.1:1/base"))


class CacheTest(Builds):
    def test_the_values_of_variables_count(self):
        steps = "ARG U\nCOPY --chown=$U f /\nCOPY <<EOF /g\n$U\nEOF"
        for user in "12":
            self.assertEqual(self.changes(steps, "buildargs=" + quote(json.dumps({"U": user}))),
                             {"f": "f 640 {0}:{0} f".format(user), "g": file_of(user + "\n")})

    def test_the_bounds_of_words_count(self):
        for words, names in (('"/t/a b"', ["t/a b"]), ('"/t/a", "b"', ["b", "t/a"])):
            files = self.build(FROM_SHELL + 'WORKDIR /t\nWORKDIR /\nRUN ["touch", %s]' % words)[0]
            self.assertEqual(sorted(name for name in files if name == "b" or name.startswith("t/")), names)

    def test_cache_from_an_image_that_was_built_elsewhere(self):
        steps = FROM_SHELL + "WORKDIR /w\nRUN cat /proc/sys/kernel/random/uuid > u\nENV a=b\nCOPY f .\n"
        first = self.build(steps, "t=earlier")[0]
        layers = self.node.docker("inspect", "-f", "{{.RootFS.Layers}}", "earlier")
        saved = os.path.join(self.folder({}), "saved.tar")
        self.node.docker("save", "-o", saved, "earlier")
        self.node.docker("rmi", "earlier")
        self.node.docker("load", "-i", saved)
        query = "t=later&cachefrom=" + quote('["none", "earlier"]')
        self.assertEqual(self.build(steps, query, {"f": file_of("new")})[0], {**first, "w/f": file_of("new")})
        self.assertEqual(self.said.count("Using cache"), 3)
        self.assertIn("--cache-from none is not used", self.said)
        self.build(steps, query)
        self.assertEqual(self.node.docker("inspect", "-f", "{{.RootFS.Layers}}", "later"), layers)


class RunTest(Builds):
    def made(self, steps, *arguments, **named):
        """-> the files that are not in the base image, with their contents."""
        before = image_files.read_image(self.node.socket, shell_image.NAME)[0]
        files = self.build(steps, *arguments, **named)[0]
        return {path: (text.split(" ", 3) + [None])[3] for path, text in files.items() if path not in before}

    def test_here_documents_in_a_file_from_windows(self):
        steps = "\xef\xbb\xbf" + FROM_SHELL + textwrap.dedent("""\
            VOLUME /data
            RUN <<EOF
            # no comment of the Dockerfile \\
            echo $((1 << 2)) "<<X" > /data/a
            EOF
            RUN <<-EOF
            #!/bin/awk -f
            \tBEGIN { print "awk" > "/b" }
            \tEOF
            RUN cat <<A > /c && cat << 'B' >> /c
            $HOME
            A
            $HOME
            B
            """)
        self.assertEqual(self.made(steps.replace("\n", "\r\n")),
                         {"data/a": "4 <<X\n", "b": "awk\n", "c": "/root\n$HOME\n"})

    def test_mounts_leave_nothing_in_the_image_or_the_context(self):
        steps = FROM_SHELL + textwrap.dedent("""\
            WORKDIR /tmp
            ARG T=/deep/er
            RUN --mount=target=$T/c --mount=source=d,target=d,rw --mount=from=base,source=/lib/x.1,target=/etc/x \\
                --mount=type=tmpfs,target=/kept/t,size=9m --network=none \\
                cat $T/c/f /etc/x > out && ! touch $T/c/g && rm d/a.txt && cp /bin/busybox /kept/t/ && \\
                /kept/t/busybox ls /sys/class/net | grep -c eth > /kept/net; test -e /kept/net
            RUN --mount=target=/c --mount=type=tmpfs,target=/c/d/sub true
            RUN --mount=target=/c ls /c/d >> out
            """)
        self.assertEqual(self.made(steps), {"tmp/out": "fxa.txt\nsub\nup\n", "kept": None, "kept/net": "0\n"})
        self.assertEqual(self.made(steps, context={**CONTEXT, "f": file_of("g")})["tmp/out"][:2], "gx")

    def test_folders_above_a_mount_that_stay_have_the_usual_mode(self):
        files = self.build(FROM_SHELL + "RUN --mount=type=cache,target=/var/cache/x touch /var/cache/kept")[0]
        self.assertEqual([files["var"], files["var/cache"]], [FOLDER, FOLDER])

    def test_a_cache_lasts_until_it_is_pruned(self):
        steps = FROM_SHELL + "USER ana\nRUN --mount=type=cache,dst=/c,uid=1000,sharing=locked echo >>/c/n; cp /c/n /tmp"
        self.assertEqual([self.made(steps, "nocache=1") for _ in range(2)], [{"tmp/n": "\n"}, {"tmp/n": "\n\n"}])
        self.assertIn("Build Cache 1 2B",
                      self.node.docker("system", "df", "--format", "{{.Type}} {{.TotalCount}} {{.Size}}"))
        for flags, freed in ((["--filter", "until=1h"], "0B"), (["--keep-storage", "1MB"], "0B"), ([], "2B")):
            self.assertTrue(self.node.docker("builder", "prune", "-f", *flags).endswith(" " + freed), flags)
        self.assertEqual(self.made(steps, "nocache=1"), {"tmp/n": "\n"})

    def test_steps_take_turns_with_a_locked_cache(self):
        step = "RUN --mount=type=cache,dst=/c,sharing=locked mkdir /c/in && seq 200000 | sort > /c/in/n && rm -r /c/in"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for answer in pool.map(lambda _: self.post(FROM_SHELL + step, "nocache=1"), range(3)):
                self.assertIn("Successfully built", answer)
        self.node.docker("builder", "prune", "-f")


class RemoteSourcesTest(Builds):
    URL = "http://127.0.0.1:8098/"

    def serve(self, folder, program=("-m", "http.server", "-b", "127.0.0.1", "8098")):
        server = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.node.netns, sys.executable, *program],
                                  cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(lambda: (server.kill(), server.wait()))
        wait_until(lambda: self.node.curl(self.URL)[0] == 0, "the server answers")

    def test_urls(self):
        packed = image_files.archive({"in": A, "Dockerfile": file_of("FROM base\nCOPY in /")})
        self.serve(self.folder({"a b.tar": file_of(packed), "text": file_of("FROM base\nUSER u")}))
        url, digest = self.URL + "a%20b.tar", hashlib.sha256(packed).hexdigest()
        self.assertEqual(self.changes("ADD --checksum=sha256:%s %s /" % (digest, url)),
                         {"a b.tar": "f 600 0:0 " + digest})
        self.assertEqual(self.changes("ADD --unpack %s /" % url)["in"], A)
        self.assertIn("digest mismatch", self.post("FROM base\nADD --checksum=sha256:%s %s /" % ("0" * 64, url)))
        self.assertEqual(self.build("", "remote=" + quote(url))[0]["in"], A)
        self.assertEqual(self.build("", "remote=" + self.URL + "text")[1]["User"], "u")

    def test_the_login_of_a_base_image_is_found_by_its_host(self):
        folder = self.folder({"Dockerfile": file_of("FROM 127.0.0.1:8098/team/private")})
        self.serve(folder, ("-c", LOCKED_REGISTRY))
        config = os.path.join(self.node.home, "config.json")
        self.addCleanup(os.unlink, config)
        for client, key in ((self.node.docker, self.URL + "v2/"), (self.node.skein, "127.0.0.1:8098")):
            with open(config, "w", encoding="utf-8") as file:
                json.dump({"auths": {key: {"auth": "YW5hOnB3"}}}, file)
            client("build", folder, status=1)
            self.assertIn("the login is right", self.node.stderr)

    def test_git(self):
        folder = self.folder({"w/sub/f": A, "w/sub/Dockerfile": file_of("FROM base\nCOPY . /"), "w/g": B,
                              "w/sub/.dockerignore": file_of("[.D]*")})
        commit = subprocess.run("""cd w && git init -q -b main && git add . && git commit -qm 1 && git tag v1 &&
            git rev-parse HEAD && git rm -q g && git commit -qm 2 && git clone -q --bare . ../r.git &&
            git -C ../r.git update-server-info""", shell=True, cwd=folder, check=True, capture_output=True, text=True,
                                env={"PATH": os.environ["PATH"], "EMAIL": "test@example.com",
                                     "GIT_AUTHOR_NAME": "test", "GIT_COMMITTER_NAME": "test"}).stdout.strip()
        self.serve(folder)
        url = self.URL + "r.git"
        self.assertEqual(sorted(self.changes("ADD %s /" % url)),
                         ["sub", "sub/.dockerignore", "sub/Dockerfile", "sub/f"])
        self.assertEqual(self.changes("ADD --checksum=%s %s#v1 /" % (commit[:8], url))["g"], B)
        self.assertIn(".git/HEAD", self.changes("ADD --keep-git-dir %s#%s /" % (url, commit)))
        self.assertIn("expected checksum", self.post("FROM base\nADD --checksum=%s %s /" % (commit, url)))
        self.assertEqual(self.build("", "remote=" + quote(url + "#main:sub"))[0], {**BASE, "f": A})
        answer = self.post("", "remote=" + quote(url.replace("//", "//ana:hidden@") + "#none"))
        self.assertIn("git fetch of %s failed" % url, answer)
        self.assertNotIn("hidden", answer)
        self.assertIn("has no folder none in commit " + commit, self.post("FROM base\nADD %s#v1:none /" % url))

    def test_the_login_in_a_url_is_in_no_output_or_history(self):
        folder, url = self.folder({}), build_sources.PRIVATE_URL
        build_sources.write(folder, {"f": A})
        self.addCleanup(build_sources.serve(self.node, folder))
        steps = FROM_SHELL + "ARG U={0}\nADD $U/f /\nADD --keep-git-dir {0}/module.git /m\nRUN true {0}\n".format(url)
        image = self.image_in(self.post(steps))
        self.assertIn("Step 5/5 : RUN true http://xxxxx@127.0.0.1:8098/private", self.said)
        self.assertNotEqual(self.image_in(self.post(steps.replace("true http://ana", "true http://bo"))), image)
        texts = [self.said, self.node.docker("history", "--no-trunc", image), self.node.docker("inspect", image),
                 repr(image_files.read_image(self.node.socket, image)[0]), self.node.log()]
        for step in ("RUN false %s", "%s", "ADD %s/none /", "ADD %s/none.git /", "COPY --from=%s a /", "FROM %s"):
            texts.append(self.post(FROM_SHELL + step % url))
            self.assertIn("errorDetail" if step != "%s" else "unknown instruction", texts[-1])
        for text in texts:
            self.assertNotRegex(text, "(?i)hid.{1,3}den")
        self.assertIn("Cannot locate specified Dockerfile", self.post("", "remote=" + quote(url + "/module.git")))
        wait_until(lambda: not subprocess.run(["grep", "-rlsD", "skip", "hid%[25]*Fden", self.node.data_root],
                                              capture_output=True, check=False).stdout, "no file has the password")

    def test_the_login_of_a_repository_is_in_no_argument(self):
        folder = self.folder({})
        self.serve(folder, ("-c", LISTS_ARGUMENTS))
        self.post("FROM base\nADD http://ana:hidden@127.0.0.1:8098/r.git /")
        with open(folder + "/arguments", encoding="utf-8") as file:
            arguments = file.read()
        self.assertIn(self.URL + "r.git", arguments)
        self.assertNotIn("hidden", arguments)


class SkeinBuildTest(Builds):
    def test_secrets_reach_only_their_step(self):
        steps = FROM_SHELL + textwrap.dedent("""\
            COPY . /c
            USER ana
            RUN --mount=type=secret,id=a,uid=1000 --mount=type=secret,id=b,env=B --mount=type=secret,id=none \\
                echo $(cat /run/secrets/a)$B | rev > /tmp/seen && ls /run/secrets >> /tmp/seen
            RUN echo "[$B]" >> /tmp/seen
            """)
        folder = self.folder({"token": file_of("s3cr3t"), "Build": file_of(steps), "c/left-out": A, "c/kept": A,
                              "c/.dockerignore": file_of("kept"), "Build.dockerignore": file_of("left*\n.*")})
        words = ["build", "-q", "-f", folder + "/Build", "--secret", "id=a,src=%s/token" % folder, "--secret",
                 "id=b,env=SKEIN_HOST", folder + "/c"]
        files = image_files.read_image(self.node.socket, self.node.skein(*words))[0]
        self.assertRegex(files["tmp/seen"], r"kcos\.lortnoc/.*t3rc3s\na\n\[\]\n")
        self.assertEqual([path for path in files if path.startswith(("run", "c/"))], ["c/kept"])
        self.assertNotIn("s3cr3t", self.node.log())
        self.assertEqual(subprocess.run(["grep", "-rlsD", "skip", "s3cr3t", self.node.data_root], capture_output=True,
                                        check=False).stdout, b"")

    def test_the_next_daemon_removes_a_step_with_its_secret(self):
        node = self.node
        folder = self.folder({"Dockerfile": file_of(FROM_SHELL + "RUN --mount=type=secret,id=a,env=A sleep 600")})
        with open(node.home + "/token", "w", encoding="utf-8") as file:
            file.write("t0k3n")
        kept = node.docker("run", "-d", "--name", "build_0123456789ab", "--network", "none", shell_image.NAME, "true")
        self.addCleanup(node.docker, "rm", "-f", kept)
        node.docker("wait", kept)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(node.skein, "build", "--secret", "id=a,src=%s/token" % node.home, folder, status=None)
            step = wait_until(lambda: node.docker("ps", "-q", "--filter", "name=build_"), "the step runs")
            node.kill()
        node.start()
        wait_until(lambda: step not in node.docker("ps", "-aq"), "the step is removed")
        wait_until(lambda: not subprocess.run(["grep", "-rlsD", "skip", "t0k3n", node.data_root, node.exec_root],
                                              capture_output=True, check=False).stdout, "no file has the secret")
        self.assertIn(kept, node.docker("ps", "-aq", "--no-trunc"))

    def test_a_failure_shows_the_output(self):
        folder = self.folder({"Dockerfile": file_of(FROM_SHELL + "RUN echo why >&2; false")})
        self.node.skein("build", "-q", folder, status=1)
        self.assertRegex(self.node.stderr, r"\nwhy\nThe command .* returned a non-zero code: 1")

    def test_a_stack_is_updated_when_its_image_changes(self):
        node = self.node
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1", status=None)
        folder = self.folder({"app/Dockerfile": file_of(FROM_SHELL + 'ARG V\nENV V=$V\nCMD ["sleep", "600"]')})

        def deploy(more, status=0):
            build = {"context": "app", "secrets": ["token", {"source": "both"}], **more}
            secrets = {name: {"file": "app/Dockerfile"} for name in ("token", "both", "unused")}
            web = {"build": build, "stop_signal": "KILL", "secrets": ["both"]}
            with open(folder + "/stack.yml", "w", encoding="utf-8") as file:
                json.dump({"services": {"web": web}, "secrets": secrets}, file)
            node.skein("stack", "deploy", "-d", "--build", "-c", folder + "/stack.yml", "shop", status=status)
            return node.get("/services/shop_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        first = deploy({"args": {"V": "1"}})
        self.assertRegex(first, "^shop_web:[0-9a-f]{12}$")
        node.wait_running("shop_web", 1)
        self.assertEqual(node.docker("secret", "ls", "--format", "{{.Name}}").split(), ["shop_both", "shop_unused"])
        self.assertEqual(deploy({"args": ["V=1"]}), first)
        self.assertNotEqual(deploy({"args": {"V": "2"}}), first)
        deploy({"ssh": ["default"]}, status=1)
        self.assertIn("services.web.build.ssh: it is not supported", node.stderr)

    def test_the_images_of_a_stack_are_built_after_their_bases(self):
        def service(text, **more):
            return {"build": {"context": ".", "dockerfile_inline": text, "no_cache": "${UNSET:-false}"},
                    "deploy": {"replicas": 0}, **more}
        self.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1", status=None)
        for version in ("old", "new"):
            services = {"app": service("FROM own-base"), "api": service("ARG OF=own\nFROM docker.io/$${OF}-base"),
                        "base": service("FROM scratch\nLABEL v=" + version, image="own-base")}
            folder = self.folder({"stack.yml": file_of(json.dumps({"services": services}))})
            self.node.skein("stack", "deploy", "-d", "--build", "-c", folder + "/stack.yml", "layers")
            for image in ("layers_app:latest", "layers_api:latest"):
                self.assertEqual(self.node.docker("inspect", "-f", "{{.Config.Labels.v}}", image), version)

    def test_the_cache_tells_a_hard_link_from_a_copy(self):
        folder = self.folder({"Dockerfile": file_of(FROM_SHELL + "COPY s /o"), "s/a": B})
        for make, names in ((os.link, "2"), (shutil.copy2, "1")):
            make(folder + "/s/a", folder + "/s/b")
            image = self.node.docker("build", "-q", folder)
            self.assertEqual(self.node.docker("run", "--rm", image, "stat", "-c", "%h", "/o/b"), names)
            os.unlink(folder + "/s/b")

    def test_several_platforms_are_refused_and_steps_write_no_core_dumps(self):
        folder = self.folder({"Dockerfile": file_of(FROM_SHELL + 'RUN test "$(ulimit -c)" = 0')})
        self.node.skein("build", "--platform", "linux/amd64,linux/arm64", folder, status=1)
        self.assertIn("name one platform", self.node.stderr)
        self.node.skein("build", "--progress=plain", "--load", "--rm", "--force-rm", "-f", "none", "-f",
                        folder + "/Dockerfile", folder)

    def test_the_doctor_names_the_command_for_buildx(self):
        folder = self.folder({"cli-plugins/docker-buildx": B})
        said = subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns, binary("skein"), "doctor"],
                              env=dict(os.environ, DOCKER_CONFIG=folder, DOCKER_BUILDKIT="",
                                       SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root),
                              capture_output=True, text=True, timeout=60, check=False).stdout
        self.assertIn("-> export DOCKER_BUILDKIT=0", said)


if __name__ == "__main__":
    unittest.main()
