// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX
import Testing

@Suite struct PathTests {
    @Test(arguments: [
        ("/etc/prodha/group.yaml", "/etc/prodha", "group.yaml"), ("/etc//prodha/", "/etc", "prodha"),
        ("/etc", "/", "etc"),
        ("/", "/", ""), ("data/state", "data", "state"), ("group.yaml", ".", "group.yaml"),
    ])
    func aPathSplitsIntoItsFolderAndItsName(path: String, folder: String, name: String) {
        #expect(path.parentFolder == folder && path.lastPathPart == name)
    }

    @Test func onlyWholeNamesMakeAPathLieWithinAFolder() {
        #expect("/dev/fd/3".isWithin("/dev") && "/dev".isWithin("/dev/") && "/dev".isWithin("/"))
        #expect(!"/devices".isWithin("/dev") && !"dev/fd".isWithin("/dev") && !"/dev".isWithin("/dev/fd"))
    }

    @Test func aResolvedPathIsAbsoluteAndHasNoDots() {
        #expect("../b/./c/".resolved(in: "/srv/a") == "/srv/b/c" && "/../b".resolved(in: "/srv") == "/b")
        #expect("/b".resolved(in: nil) == "/b" && "b".resolved(in: nil) == nil)
    }

    @Test func anOpenedPathKeepsItsParentSteps() {
        #expect("./../blocks".opened(in: "/srv/data") == "/srv/data/../blocks" && ".".opened(in: "/srv") == "/srv")
        #expect("/blocks".opened(in: "/srv") == "/blocks" && "blocks".opened(in: "") == "blocks")
    }
}
