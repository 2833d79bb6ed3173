#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Runs a build that takes the packages ours depends on as the build of the tests has left them, and compiles our own layers alone:
the simulator, the mutation tests, the fuzz targets. Package.swift and Fuzz/Package.swift read PRODHA_PREBUILT.

This only saves time, and relies on where SwiftPM keeps its object files. Without PRODHA_FAST_BUILDS=1, or if those files are not
found, the build is an ordinary one.

usage: prebuilt.py SWIFT build ARGUMENT...
"""
import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile

from fast_compiler import HUGE_PAGES

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / ".build"


def environment(swift):
    """The environment of such a build. Where the tests have never been built, that is done first."""
    if os.environ.get("PRODHA_FAST_BUILDS") != "1":
        return os.environ
    debug = BUILD / "debug"
    if not (debug / "soak").exists():
        done = subprocess.run([swift, "build", "--build-tests"], cwd=ROOT,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            sys.exit(done.stdout + "\nthe tests do not build")
    debug = debug.resolve()
    sources = {path.name: path for path in BUILD.glob("checkouts/*/Sources/*")}
    objects = {name: sorted(str(path) for path in (debug / f"{name}.build").rglob("*.o")) for name in sorted(sources)}
    objects = {name: paths for name, paths in objects.items() if paths}
    if "NIOCore" not in objects or not (debug / "Modules/NIOCore.swiftmodule").exists():
        print(f"prebuilt.py: {debug} has another layout than expected, so the packages are compiled again", file=sys.stderr)
        return os.environ
    every = [path for paths in objects.values() for path in paths]
    # Named by what is in it and by this script, so that a change of either leads to another build.
    state = hashlib.sha256("".join(f"{path} {os.stat(path).st_mtime_ns}\n" for path in [__file__, *every]).encode())
    place = BUILD / f"prebuilt-{state.hexdigest()[:12]}"
    try:
        if not place.exists():
            make(place, debug, objects)
    except subprocess.CalledProcessError:
        print(f"prebuilt.py: {debug} may have objects of former packages, so the packages are compiled again", file=sys.stderr)
        return os.environ
    flags = [str(place / "libprebuilt.a"), "-I", str(place)]
    for name in objects:
        headers = sources[name] / "include"
        if headers.exists():
            maps = [path for path in (headers / "module.modulemap", debug / f"{name}.build/module.modulemap")
                    if path.exists()]
            flags += [word for path in maps[:1] for word in ("-Xcc", f"-fmodule-map-file={path}")]
            flags += ["-Xcc", "-I", "-Xcc", str(headers)]
    return dict(os.environ, PRODHA_PREBUILT="\n".join(flags), **HUGE_PAGES)


def make(place, debug, objects):
    """A library and a folder of modules, complete or not there: several builds may want it at the same time."""
    work = pathlib.Path(tempfile.mkdtemp(prefix="prebuilt-new-", dir=BUILD))
    members = []
    for name, paths in objects.items():
        module = debug / f"Modules/{name}.swiftmodule"
        if not module.exists():
            members += paths
            continue
        (work / module.name).symlink_to(module)
        # A linker takes only those files of a library that something refers to, but Swift looks conformances up at run time.
        # So the files of a Swift module become one.
        subprocess.run(["ld", "-r", "-o", f"{name}.o", *paths], cwd=work, check=True)
        members.append(f"{name}.o")
    (work / "objects").write_text("\n".join(f'"{path}"' for path in members))
    # Thin: it names the objects and does not copy them.
    subprocess.run(["ar", "rcsT", "libprebuilt.a", "@objects"], cwd=work, check=True)
    try:
        work.rename(place)
    except OSError:
        # Another one was faster.
        pass


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    os.execvpe(sys.argv[1], sys.argv[1:], environment(sys.argv[1]))
