#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Runs a build that takes the packages ours depends on as the debug build has left them, and compiles our own layers alone: the
simulator, the optimized program, the mutation tests, the fuzz targets. It builds a folder of links to the package, whose
manifest ends with Support/prebuilt-manifest.swift.

With --only-cryptography, the other packages are compiled. That is for a program that runs in many tests: it would spend two
fifths of its time in the debug builds of SwiftNIO and the argument parser.

This only saves time, and relies on where SwiftPM keeps its object files. If those are not found, the build is an ordinary one.

usage: prebuilt.py SWIFT build --scratch-path FOLDER [--package-path FOLDER] [--only-cryptography] ARGUMENT...
"""
import argparse
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from fast_compiler import HUGE_PAGES

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / ".build"
CRYPTOGRAPHY = ["swift-asn1", "swift-certificates", "swift-crypto", "swift-nio-ssl"]


def packages(swift, only_cryptography):
    """The names of those that are reused, and their library with the flags that find their modules; None if they cannot be reused.
    Where the program has never been built, that is done first."""
    debug = BUILD / "debug"
    if not (debug / "prodha").exists() and subprocess.call([ROOT / "Tests/run", "program"], env=dict(os.environ, SWIFT=swift)):
        sys.exit("the program does not build")
    debug = debug.resolve()
    names = CRYPTOGRAPHY if only_cryptography else sorted(path.name for path in BUILD.glob("checkouts/*"))
    sources = {path.name: path for name in names for path in BUILD.glob(f"checkouts/{name}/Sources/*")}
    # A Swift module need not have the name of its folder.
    for listing in debug.glob("*.build/sources"):
        sources |= {listing.parent.stem: folder for folder in sources.values() if f"{folder}/" in listing.read_text()}
    objects = {name: sorted(str(path) for path in (debug / f"{name}.build").rglob("*.o")) for name in sorted(sources)}
    objects = {name: paths for name, paths in objects.items() if paths}
    if "NIOSSL" not in objects or not (debug / "Modules/NIOSSL.swiftmodule").exists():
        print(f"prebuilt.py: {debug} has another layout than expected, so the packages are compiled again", file=sys.stderr)
        return None
    every = [path for paths in objects.values() for path in paths]
    # Named by what is in it and by this script, so that a change of either leads to another build.
    state = hashlib.sha256("".join(f"{path} {os.stat(path).st_mtime_ns}\n" for path in [__file__, *every]).encode())
    place = BUILD / f"prebuilt-{state.hexdigest()[:12]}"
    try:
        if not place.exists():
            make(place, debug, objects)
    except subprocess.CalledProcessError:
        print(f"prebuilt.py: {debug} may have objects of former packages, so the packages are compiled again", file=sys.stderr)
        return None
    flags = [str(place / "libprebuilt.a"), "-I", str(place)]
    for name in objects:
        headers = sources[name] / "include"
        if headers.exists():
            maps = [path for path in (headers / "module.modulemap", debug / f"{name}.build/module.modulemap")
                    if path.exists()]
            flags += [word for path in maps[:1] for word in ("-Xcc", f"-fmodule-map-file={path}")]
            flags += ["-Xcc", "-I", "-Xcc", str(headers)]
    return names, flags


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


def link(package, folder, names, flags):
    """Leaves untouched what is there and right, so that nothing is compiled again."""
    folder.mkdir(parents=True, exist_ok=True)
    for entry in package.iterdir():
        if entry.name.startswith((".build", "Package.")) or (folder / entry.name).resolve() == entry.resolve():
            continue
        (folder / entry.name).unlink(missing_ok=True)
        (folder / entry.name).symlink_to(entry)
    manifest = folder / "Package.swift"
    text = "\n".join([(package / manifest.name).read_text(), f"let reusedPackages = {json.dumps(names)}",
                      f"let prebuilt = {json.dumps(flags, ensure_ascii=False)}",
                      (ROOT / "Tests/Support/prebuilt-manifest.swift").read_text()])
    if not manifest.exists() or manifest.read_text() != text:
        manifest.write_text(text)
    return folder


def main():
    parser = argparse.ArgumentParser(usage=__doc__.partition("usage: ")[2], allow_abbrev=False)
    parser.add_argument("swift")
    parser.add_argument("--scratch-path", type=pathlib.Path, required=True)
    parser.add_argument("--package-path", type=pathlib.Path, default=ROOT)
    parser.add_argument("--only-cryptography", action="store_true")
    options, arguments = parser.parse_known_args()
    package, scratch = options.package_path.absolute(), options.scratch_path.absolute()
    if reused := packages(options.swift, options.only_cryptography):
        package = link(package, scratch / "linked" / package.name, *reused)
    os.execvpe(options.swift, [options.swift, *arguments, "--package-path", package, "--scratch-path", scratch],
               dict(os.environ, **HUGE_PAGES))


if __name__ == "__main__":
    main()
