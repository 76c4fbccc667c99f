#!/usr/bin/env python3
"""Runs a test program with the HAProxy, restic, nftables and crun of a newer Debian, which tools/install-deps unpacks.

usage: with_programs.py RELEASE COMMAND...     RELEASE: trixie or sid

skeind, and a COMMAND that is a program of the build tree, run as copies that load that release's libnftables.
"""
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile


def copy_with_libraries(program: str, system: str, folder: str) -> str:
    """The copy prefers the libraries of `system`, except that of C++, and takes the others from this machine."""
    loader, = glob.glob(system + "/usr/lib/*-linux-gnu/ld-linux-*")
    libraries = os.path.dirname(loader)
    own = subprocess.check_output(["patchelf", "--print-rpath", program], text=True).strip()
    loaded = subprocess.check_output(["ldd", program], text=True)
    shutil.copy(re.findall(r"=> (\S+/libstdc\S+)", loaded)[0], folder)
    copy = os.path.join(folder, os.path.basename(program))
    subprocess.run(["patchelf", "--set-interpreter", loader, "--force-rpath", "--set-rpath",
                    ":".join([folder, own, libraries, libraries.removeprefix(system)]), "--output", copy, program],
                   check=True)
    os.chmod(copy, 0o755)
    return copy


def main() -> int:
    release, *command = sys.argv[1:]
    system, build = "/var/cache/skein/programs-" + release, os.environ["SKEIN_BUILD_DIR"]
    if not os.path.isdir(system):
        sys.exit("with_programs: there is no %s; type: tools/install-deps release" % system)
    with tempfile.TemporaryDirectory(prefix="skein-" + release) as folder:
        os.mkdir(folder + "/bin")
        copy_with_libraries(build + "/bin/skeind", system, folder + "/bin")
        for path in set(glob.glob(build + "/bin/*")) - {build + "/bin/skeind"}:
            os.symlink(path, folder + path.removeprefix(build))
        if command[0].startswith(build):
            command[0] = copy_with_libraries(command[0], system, folder)
        results = folder + "/results"
        os.mkdir(results)
        status = subprocess.run(command, check=False, env={
            **os.environ, "SKEIN_BUILD_DIR": folder, "SKEIN_RESULTS": results, "GTEST_OUTPUT": "json:%s/" % results,
            "PATH": "%s/only:%s" % (system, os.environ["PATH"])}).returncode
        for name in os.listdir(results) if "SKEIN_RESULTS" in os.environ else []:
            shutil.move(os.path.join(results, name), "%s/%s_%s" % (os.environ["SKEIN_RESULTS"], release, name))
    return status


if __name__ == "__main__":
    sys.exit(main())
