#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Plants the mutations (deliberate mistakes) of a list and checks that each is found: those of core.txt by the scenarios or the simulator,
those of units.txt by the unit tests of their layer. Those of guarantees.txt must be found by what outside nodes and clients
see: in the simulator's random runs, and with --real in the random tests beside real nodeos.

Those of units.txt go into one copy of the sources and the others into a second, and each copy is built once;
PRODHA_MUTATION says which one a run has. Each is a change of the very line that `prodha run` executes: where that line is not
there any more, exactly once, this script fails.

usage: find.py [--units | --real] [--in PATH...] [--seeds N] [--record] [--swift COMMAND] [NAME...]
       find.py --check      only whether all lines are there
"""
import argparse
import concurrent.futures
import functools
import glob
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

ROOT = os.path.abspath(os.path.join(__file__, "../../../.."))
sys.path.insert(0, os.path.join(ROOT, "Tests"))
from fast_compiler import whole_modules  # noqa: E402
from findings import Findings  # noqa: E402
from outcomes import Outcome  # noqa: E402

PLACE = os.path.join(ROOT, ".build-mutated")
PREBUILT = os.path.join(ROOT, "Tests/prebuilt.py")
# As in `make optimized`.
OPTIMIZED = ["--only-cryptography", "-c", "release", "-Xswiftc", "-gline-tables-only"]
# Tests that take longer run only if the quick ones do not find a mutation, one at a time and the slowest last.
QUICK_SECONDS = 0.2
# Layers that the tests of other layers cover, too.
TESTED_IN = {"Raft": ["Raft", "ReplicatedState"], "Guard": ["Guard", "Gate", "PeerDaemon", "ReplicatedState", "RegionRules"],
             "ReplicatedState": ["ReplicatedState", "RegionRules", "Leadership", "Guard"], "Leadership": ["Leadership", "Guard"],
             "RegionRules": ["RegionRules", "ReplicatedState", "PeerDaemon"],
             "Antelope": ["Antelope", "Transactions"], "Operations": ["Operations", "Checks", "Restore"], "Checks": ["Checks", "Operations"],
             "Vocabulary": ["ReplicatedState", "CommandKit", "Operations", "SwitchEngine"], "ChainFiles": ["Restore"],
             "CommandKit": ["CommandKit", "Operations", "Console"], "Setup": ["Setup", "Restore"]}
# Those that need a real nodeos.
NEVER = "NodeosAcceptance|P2PNodeos"
# Of one run of the tests or the simulator, in seconds.
LONGEST = 3600
FIRST_SEEDS = 20
# The exit code of Swift Testing when its filter matches no test.
NO_TESTS = os.EX_UNAVAILABLE
SCENARIOS = pathlib.Path(ROOT, "Tests/Simulation/Scenarios")
# The beginning of a mutation's name can ask for another kind of run. The first that fits counts.
KINDS = {"chain-regions-": ["--chain", "--regions"], "chain-lasting-": ["--chain", "--lasting"], "chain-": ["--chain"],
         "regions-": ["--regions"], "survivor-": ["--survivor"]}
LISTS = CORE, UNITS, GUARANTEES = "core.txt", "units.txt", "guarantees.txt"
# How a program ends by its own fault. Other signals come from outside, such as from a lack of memory.
CRASHES = signal.SIGILL, signal.SIGTRAP, signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS
ISSUE = re.compile(r"✘.* recorded an issue")
ISSUE_AT = r"recorded an issue at \S+ "
STARTED = re.compile(r"Test (?!case |run )(.+) started[.]$", re.M)
MARK = re.compile(r"<<<(.*?) => (.*?)>>>")
# Nothing, a binary operator with its right side, or a statement.
NO_VALUE = re.compile(r"\s*($|[-+*/&|=!<>?]+ |throw )")
SWITCH = """import Glibc

/// The number of the mutation that is on.
let activeMutation = getenv("PRODHA_MUTATION").flatMap { Int(String(cString: $0)) } ?? 0
"""


class Mutation:
    def __init__(self, number, name, meaning, file, line, symptoms):
        self.number, self.name, self.meaning, self.file, self.line = number, name, meaning, file, line
        # Of its module, such as Sources/Core/Raft.
        self.folder = "/".join(file.split("/")[:3])
        self.layer = os.path.basename(self.folder)
        self.kind = next((options for start, options in KINDS.items() if name.startswith(start)), [])
        # Only those of guarantees.txt have symptoms, as patterns.
        if any(re.search(pattern, "") for pattern in symptoms.values()):
            sys.exit(f"{name}: one of its symptoms matches every failure")
        self.is_for_outside = bool(symptoms)
        self.checker = symptoms.pop("simulator", None)
        if self.is_for_outside and (len(symptoms) != 1 or bool(self.checker) != bool(self.kind)):
            sys.exit(f"{name}: it must have the symptom of one test, and the simulator's if its name asks for a kind of run")
        self.test, self.symptom = next(iter(symptoms.items()), (None, None))
        marks = MARK.findall(line)
        if len(marks) != 1:
            sys.exit(f"{name}: its line must have one <<<right => wrong>>>")
        (self.right, self.wrong), = marks
        self.original = MARK.sub(lambda _: self.right, line)

    def value(self):
        """Both ways, as a value."""
        if self.original.strip() != self.right and any(NO_VALUE.match(way) for way in (self.right, self.wrong)):
            sys.exit(f"{self.name}: within a line, both ways must be whole expressions")
        return f"(activeMutation == {self.number} ? ({self.wrong}) : ({self.right}))"

    def mutated(self):
        """The line with both ways in it."""
        before, after = self.line.split("<<<", 1)[0], self.line.rsplit(">>>", 1)[1]
        is_statement = (before.strip() == "" or before.rstrip().endswith("{")) and after.strip() in ("", "}")
        looks_like_value = re.search(r" == | != | >= | < |^leaseLength", self.right)
        if is_statement and not looks_like_value:
            return f"{before}if activeMutation == {self.number} {{ {self.wrong} }} else {{ {self.right} }}{after}"
        return f"{before}{self.value()}{after}"


def read_mutations(*names):
    mutations = []
    for name in names:
        with open(os.path.join(ROOT, "Tests/Simulation/Mutations", name)) as file:
            blocks = file.read().split("\n\n")
        for block in blocks:
            lines = [line for line in block.split("\n") if line and not line.startswith("#")]
            if not lines:
                continue
            symptoms = lines[3:]
            if len(lines) < 3 or bool(symptoms) != (name == GUARANTEES) or any(": " not in line for line in lines[:1] + symptoms):
                sys.exit(f"{name}: not a name, a file and a line, with symptoms in {GUARANTEES} only:\n{block}")
            title, meaning = lines[0].split(": ", 1)
            mutations.append(Mutation(len(mutations) + 1, title, meaning, lines[1], lines[2], dict(line.split(": ", 1) for line in symptoms)))
    return mutations


def mutated_files(mutations):
    """The changed files, by path, and for each mutation whose line is not there what is wrong."""
    texts, places, stale = {}, {}, {}
    for mutation in mutations:
        if mutation.file not in texts:
            path = os.path.join(ROOT, mutation.file)
            if not os.path.exists(path):
                stale[mutation.name] = f"there is no {mutation.file}"
                continue
            with open(path) as file:
                texts[mutation.file] = file.read().split("\n")
        lines = texts[mutation.file]
        if (mutation.file, mutation.original) in places:
            # Another mutation's line, too.
            at = places[mutation.file, mutation.original]
            if lines[at].count(mutation.right) != 1:
                stale[mutation.name] = f"its part of the line is there {lines[at].count(mutation.right)} times, not once"
                continue
            lines[at] = lines[at].replace(mutation.right, mutation.value())
        elif lines.count(mutation.original) != 1:
            stale[mutation.name] = f"{mutation.file} has its line {lines.count(mutation.original)} times, not once:\n{mutation.original}"
        else:
            at = places[mutation.file, mutation.original] = lines.index(mutation.original)
            lines[at] = mutation.mutated()
    return {name: "\n".join(lines) for name, lines in texts.items()}, stale


def plant(mutations, tree):
    """Makes the copy: the layers that change, and links to the others. What is there and right stays untouched, so that it
    need not be compiled again."""
    changed, stale = mutated_files(mutations)
    if stale:
        sys.exit("\n".join(f"{name}: {what}" for name, what in stale.items()))
    layers = {mutation.folder for mutation in mutations}
    for layer in layers:
        changed[f"{layer}/ActiveMutation.swift"] = SWITCH
    with open(os.path.join(ROOT, "Package.swift")) as file:
        wanted = {"Tests": None, "Fuzz": None, "Documentation": None, "Man": None, "Config": None,
                  "Package.swift": file.read()}
    for layer in glob.glob("Sources/*/*", root_dir=ROOT):
        if layer not in layers:
            wanted[layer] = None
            continue
        for folder, _, names in os.walk(os.path.join(ROOT, layer)):
            for name in names:
                with open(os.path.join(folder, name)) as file:
                    wanted[os.path.relpath(os.path.join(folder, name), ROOT)] = file.read()
    wanted.update(changed)
    for folder, folders, names in os.walk(tree):
        for name in names + [name for name in folders if os.path.islink(os.path.join(folder, name))]:
            if os.path.relpath(os.path.join(folder, name), tree) not in wanted:
                os.unlink(os.path.join(folder, name))
    for name, text in wanted.items():
        path, original = os.path.join(tree, name), os.path.join(ROOT, name)
        if text is None and os.path.islink(path) and os.readlink(path) == original:
            continue
        if text is not None and os.path.isfile(path) and not os.path.islink(path):
            with open(path) as file:
                if file.read() == text:
                    continue
        if os.path.islink(path):
            os.unlink(path)
        elif os.path.isdir(path):
            # Its layer had a mutation in it, and has none any more.
            shutil.rmtree(path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if text is None:
            os.symlink(original, path)
        else:
            with open(path, "w") as file:
                file.write(text)


def build(swift, tree, arguments, environment={}):
    """Returns the folder of the build."""
    scratch = f"{tree}-build"
    command = [PREBUILT, swift, "build", "--package-path", tree, "--scratch-path", scratch]
    done = subprocess.run(command + arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env=dict(os.environ, **environment))
    if done.returncode != 0:
        errors = [line for line in done.stdout.split("\n") if "error: " in line]
        sys.exit("\n".join((errors or [done.stdout]) + ["the mutated copy does not build"]))
    return scratch


def run(program, number, arguments, until=None, **more):
    """Its exit code and output. A line that matches `until` ends it."""
    environment = dict(os.environ, PRODHA_MUTATION=str(number), PRODHA_SYSTEM_TESTS="1", PRODHA_LONG_PROOFS="1",
                       SWIFT_BACKTRACE="enable=no", **more)
    lines = []
    with subprocess.Popen([program] + arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", env=environment, stdin=subprocess.DEVNULL) as process:
        limit = threading.Timer(LONGEST, process.kill)
        limit.daemon = True
        limit.start()
        for line in process.stdout:
            lines.append(line)
            if until and until.search(line):
                process.kill()
                break
    if limit.finished.is_set():
        raise subprocess.TimeoutExpired(process.args, LONGEST)
    limit.cancel()
    return process.returncode, "".join(lines)


def ending(code):
    """A crash prints nothing, because backtraces are off."""
    return f"signal {-code} ({signal.strsignal(-code)})" if code < 0 else f"exit code {code}"


def arguments_of(trial, mutation):
    """soak's arguments for a trial, such as "scenario old-copy", "moment clock-is-slow", "moments", "seed 7" or "seeds 1 20"."""
    what, *words = trial.split()
    if what == "scenario":
        return ["play", str(SCENARIOS / f"{words[0]}.txt")]
    if what in ("moment", "moments"):
        return ["moments", *words]
    outside = ["--outside"] if mutation.is_for_outside and mutation.kind == ["--chain"] else []
    count = int(words[-1]) - int(words[0]) + 1
    return ["run", "--first", words[0], "--seeds", str(count), "--threads", "1", "--quiet", *mutation.kind, *outside]


def search_order(mutation, seeds):
    """Most mutations show in the first few seeds. Only a chain has moments, and they use more than is seen outside."""
    if not mutation.kind:
        yield from (f"scenario {file.stem}" for file in sorted(SCENARIOS.glob("*.txt")))
    yield f"seeds 1 {min(seeds, FIRST_SEEDS)}"
    if mutation.kind == ["--chain"] and not mutation.is_for_outside:
        yield "moments"
    if seeds > FIRST_SEEDS:
        yield f"seeds {FIRST_SEEDS + 1} {seeds}"


def failure_in(trial, code, output):
    """The one scenario, moment or seed that has failed, and what it broke. None if the output names none."""
    if code == 0:
        return None
    if found := re.search(r"^(seed \d+|moment [\w-]+): ([^:\n]*)", output, re.M):
        return found.groups()
    if trapped := re.search(r"trapped while running (seed \d+)", output):
        return trapped.group(1), "an invariant of the core"
    if trial.startswith("scenario") and (-code in CRASHES or re.search(r"[.]txt, line \d+", output)):
        return trial, "an expectation" if code > 0 else "an invariant of the core"
    return None


def hunt(soak, mutation, trials):
    """The first trial that fails because of the mutation, and what it broke; or None, and why."""
    reason = "everything passes"
    for trial in trials:
        code, output = run(soak, mutation.number, arguments_of(trial, mutation))
        if not (failure := failure_in(trial, code, output)):
            reason = f"{ending(code)} in {trial}, and no broken promise" if code else reason
            continue
        failed, broken = failure
        if run(soak, 0, arguments_of(failed, mutation))[0] != 0:
            return None, f"{failed} also fails without the mutation: {broken}"
        if not mutation.is_for_outside or re.fullmatch(mutation.checker, broken):
            return failure
        reason = f"{failed} shows another symptom: {broken}"
    return None, reason


def find_each(mutations, find, findings):
    """Prints what `find` gives for each, two at a time. Returns those that were not found."""
    def find_in_time(mutation):
        try:
            return find(mutation)
        except subprocess.TimeoutExpired:
            return None, f"a run did not end within {LONGEST} s"

    missed = []
    with concurrent.futures.ThreadPoolExecutor(max_workers=2) as pool:
        for mutation, (trial, how) in zip(mutations, pool.map(find_in_time, mutations), strict=True):
            print(f"{mutation.name:44} {trial or 'not found'}: {how}", flush=True)
            if trial:
                findings.note(mutation.name, trial)
            else:
                missed.append(mutation)
    return missed


def simulate(mutations, tree, options, findings):
    """Those that were not found."""
    soak = os.path.join(build(options.swift, tree, [*OPTIMIZED, "--product", "soak"]), "release/soak")

    def find(mutation):
        return hunt(soak, mutation, [*findings.of(mutation.name), *search_order(mutation, options.seeds)])

    return find_each(mutations, find, findings)


def test(mutations, tree, options, findings):
    """The same, by unit tests; what they need of a real nodeos is left to others."""
    layers = sorted({mutation.layer for mutation in mutations})
    targets = sorted({f"{name}Tests" for layer in layers for name in TESTED_IN.get(layer, [layer])})
    environment = {"PRODHA_TEST_TARGETS": ",".join(targets), **whole_modules(options.swift)}
    bundle = os.path.join(build(options.swift, tree, ["--product", "prodhaPackageTests"], environment), "debug/prodhaPackageTests.xctest")

    def tests(number, names, without=(), more=(), until=None):
        selection = ["--filter", names] + [word for name in (NEVER, *without) for word in ("--skip", name)]
        return run(bundle, number, ["--testing-library", "swift-testing", "--no-parallel", *selection, *more], until)

    timing = {target: threading.Lock() for target in targets}

    @functools.cache
    def time_tests(target):
        report = pathlib.Path(PLACE, f"{target}.xml")
        code, output = tests(0, f"^{target}[.]", more=["--xunit-output", str(report)])
        if code != 0:
            sys.exit(f"{output}\nthe mutated copy fails with no mutation switched on, with {ending(code)}")
        return Outcome.read(report, output).seconds

    @functools.cache
    def passes_without_mutation(attempt):
        return tests(0, *attempt)[0] == 0

    def attempts(mutation):
        """The choices of tests, in the order in which they are tried. Only a search needs the times of all tests."""
        own_targets = [f"{name}Tests" for name in TESTED_IN.get(mutation.layer, [mutation.layer])]
        names = f"^({'|'.join(own_targets)})[.]"
        for function in findings.of(mutation.name, is_unit_test=True):
            yield (f"{names}(.*/)?{re.escape(function)}",)
        seconds = {}
        for target in own_targets:
            with timing[target]:
                seconds |= time_tests(target)
        if not seconds:
            sys.exit(f"{mutation.name}: {mutation.layer} has no tests of its own, and no entry in TESTED_IN")
        slow = tuple(f"^{re.escape(name)}" for name in sorted(seconds, key=seconds.get) if seconds[name] > QUICK_SECONDS)
        yield from [(names, slow)] * (len(slow) < len(seconds)) + [(name,) for name in slow]

    def find(mutation):
        """The first test that fails, and how."""
        for attempt in attempts(mutation):
            code, output = tests(mutation.number, *attempt, until=ISSUE)
            # A recorded test may have been renamed.
            if code in (0, NO_TESTS):
                continue
            # An issue from another thread does not name its test.
            started, has_issue = STARTED.findall(output), ISSUE.search(output)
            if not started or not has_issue and -code not in CRASHES:
                return None, f"the tests end with {ending(code)}, and name no issue:\n{output}"
            if not passes_without_mutation(attempt):
                return None, f"{started[-1]}, or a test chosen with it, also fails without the mutation"
            return started[-1], "an issue" if has_issue else ending(code)
        return None, "everything passes"

    return find_each(mutations, find, findings)


def run_beside_nodeos(mutations, tree, options):
    """The same, by the random tests beside real nodeos, one at a time. Only the peers have the mutation."""
    bundle = os.path.join(ROOT, ".build/debug/prodhaPackageTests.xctest")
    if not os.path.exists(bundle) or "NodeosTests." not in run(bundle, 0, ["--testing-library", "swift-testing", "--list-tests"])[1]:
        sys.exit("build all tests first: swift build --build-tests")
    mutated = os.path.join(build(options.swift, tree, [*OPTIMIZED, "--product", "prodha"]), "release/prodha")

    def test_with(number, name, until=None):
        # The tests pass on only a few variables.
        program = os.path.join(PLACE, f"prodha-with-mutation-{number}")
        with open(program, "w") as file:
            file.write(f'#!/bin/sh\nPRODHA_MUTATION={number} exec {shlex.quote(mutated)} "$@"\n')
        os.chmod(program, 0o755)
        # A test that is ended early cannot remove its files.
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as files:
            return run(bundle, 0, ["--testing-library", "swift-testing", "--no-parallel", "--filter", name], until,
                       PRODHA=program, TMPDIR=files)

    for name in sorted({mutation.test for mutation in mutations}):
        code, output = test_with(0, name)
        if code != 0 or not re.search(r"Test \w+\(\) passed", output):
            sys.exit(output + "\nthe mutated copy does not pass with no mutation switched on")
    missed = []
    for mutation in mutations:
        found = re.compile(f"{ISSUE_AT}.*({mutation.symptom})")
        issues = re.findall(f"{ISSUE_AT}(.*)", test_with(mutation.number, mutation.test, until=found)[1])
        expected = [issue for issue in issues if re.search(mutation.symptom, issue)]
        print(f"{mutation.name:38} {(expected or issues or ['no test'])[0][:200]}", flush=True)
        if not expected:
            missed.append(mutation)
    return missed


def main():
    parser = argparse.ArgumentParser()
    finder = parser.add_mutually_exclusive_group()
    finder.add_argument("--units", action="store_true", help="those of units.txt")
    finder.add_argument("--real", action="store_true", help="those of guarantees.txt, beside real nodeos")
    parser.add_argument("--check", action="store_true", help="only look whether the lines of all lists are there")
    parser.add_argument("--in", action="append", default=[], dest="paths", metavar="PATH", help="only those below PATH")
    parser.add_argument("--seeds", type=int, default=2000, help="how many the simulator may take for each")
    parser.add_argument("--record", action="store_true", help="write what has found each to findings.txt")
    parser.add_argument("--swift", default=os.environ.get("SWIFT", "swift"))
    parser.add_argument("names", nargs="*", help="only these")
    options = parser.parse_args()
    findings = Findings(pathlib.Path(__file__).with_name("findings.txt"), [mutation.name for mutation in read_mutations(*LISTS)])
    if options.check:
        stale = {name: what for files in ([CORE, GUARANTEES], [UNITS])
                 for name, what in mutated_files(read_mutations(*files))[1].items()}
        for name, what in stale.items():
            print(f"Tests/Simulation/Mutations: {name}: {what}")
        sys.exit(1 if stale else 0)
    folder, planted = ("units", read_mutations(UNITS)) if options.units else ("core", read_mutations(CORE, GUARANTEES))
    if options.units:
        mutations, find = planted, functools.partial(test, findings=findings)
    elif options.real:
        mutations, find = [mutation for mutation in planted if mutation.is_for_outside], run_beside_nodeos
    else:
        mutations = [mutation for mutation in planted if mutation.kind or not mutation.is_for_outside]
        find = functools.partial(simulate, findings=findings)
    wanted = [mutation for mutation in mutations if (not options.names or mutation.name in options.names)
              and (not options.paths or any(f"{mutation.file}/".startswith(f"{path}/") for path in options.paths))]
    if not wanted:
        sys.exit("there are no such mutations")
    tree = os.path.join(PLACE, folder)
    plant(planted, tree)
    missed = find(wanted, tree, options)
    if options.record:
        findings.write()
    elif findings.changed:
        print(f"{findings.changed} mutations needed a search. Use --record to save the results in findings.txt.")
    for mutation in missed:
        print(f"not found: {mutation.name} ({mutation.meaning})")
    print(f"{len(wanted) - len(missed)} passed, {len(missed)} failed")
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
