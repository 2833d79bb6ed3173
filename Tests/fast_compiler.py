# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Settings that only make the compilers faster. They are in the environment, because with other flags than those of a plain
`swift build`, each of the two builds would compile everything again after the other."""
import functools
import json
import os
import pathlib
import re
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parent.parent
# A glibc before 2.35 ignores this.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
STANDARD = "-std=c++17"
# With more cores, it is faster to spread the files of a module over them.
FEW_CORES = 4


@functools.cache
def target_info(swift: str) -> Any:
    return json.loads(subprocess.run([swift, "-print-target-info"], stdout=subprocess.PIPE, check=True).stdout)


def tool(swift: str, name: str) -> pathlib.Path:
    """A program of the same toolchain."""
    return pathlib.Path(target_info(swift)["paths"]["runtimeResourcePath"]).parent.parent / "bin" / name


def whole_modules(swift: str) -> dict[str, str]:
    """For the first debug build. One process compiles a whole module, so that its imports and declarations are read only once.
    Later builds go file by file, and so compile a module once more at its first change."""
    if (os.cpu_count() or 1) > FEW_CORES:
        return {}
    # With -num-threads each file still gets its own object, as SwiftPM expects.
    flags = "-whole-module-optimization -disable-batch-mode -num-threads 1 -no-emit-module-separately-wmo"
    return {"ADDITIONAL_SWIFT_DRIVER_FLAGS": flags,
            "SWIFT_EXEC_MANIFEST": str(ROOT / "Tests/Support/plain-swiftc"), "PRODHA_SWIFTC": str(tool(swift, "swiftc"))}


def precompiled_headers(swift: str) -> dict[str, str]:
    """For a debug build. Two packages contain BoringSSL, and each of their 500 C++ files would parse the standard library again.
    C and C++ also get neither an index nor debug information, which take another seventh of their time.

    Empty with another C compiler than Swift's, and in a folder whose name would need quotes."""
    has_other_compiler = "CC" in os.environ or "CXX" in os.environ
    if has_other_compiler or not re.fullmatch(r"[\w./-]+", str(ROOT)):
        return {}
    target, clang = target_info(swift), tool(swift, "clang")
    compiled, options = ROOT / ".build/standard_library.pch", ROOT / ".build/standard_library.cfg"
    compiled.parent.mkdir(exist_ok=True)
    # clang accepts the result only under the same language options, so these are SwiftPM's.
    command = [str(clang), "-target", target["target"]["triple"], STANDARD, "-fblocks", "-fPIC", "-fpch-instantiate-templates",
               str(ROOT / "Tests/Support/standard_library.hpp"), "-o", str(compiled)]
    if not clang.exists() or subprocess.run(command, check=False).returncode != 0:
        return {}
    options.write_text(f"{STANDARD} -include-pch {compiled}\n")
    # clang edits its own arguments by these rules, of which the first leaves C and assembler files alone. The # keeps it quiet.
    return {"CCC_OVERRIDE_OPTIONS": f"#s/^{re.escape(STANDARD)}$/--config={options}/ x-g X-index-store-path"}


def first_build_settings(swift: str) -> dict[str, str]:
    """Empty for a toolchain that does not tell where its compilers are."""
    try:
        return precompiled_headers(swift) | whole_modules(swift)
    except (OSError, KeyError, ValueError, subprocess.CalledProcessError):
        return {}
