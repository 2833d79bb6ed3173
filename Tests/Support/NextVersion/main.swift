// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The daemon as the next version might be: it claims a later version number, knows one more wire version, in which each message
// has an additional field, and writes a later format of the store. With PRODHA_CLAIM=alone it knows only the new wire version;
// with PRODHA_CLAIM=before it knows only the wire version before the current one.
// Called as `prodha-next run --config FILE`.

import Configuration
import Foundation
import NIOCore
import PeerDaemon
import Storage
import Transport

let environment = ProcessInfo.processInfo.environment
let current = WireFormat.current
let (before, next) = (current.versions.lowerBound - 1, current.versions.upperBound + 1)
/// The value of the additional field. A message without it is refused, as the current version refuses one that has it.
let addedField: UInt32 = 0x4e45_5854
let known =
    switch environment["PRODHA_CLAIM"] {
    case "alone": next...next
    case "before": before...before
    default: current.versions.lowerBound...next
    }
var wire = current
wire.versions = known
wire.write = { message, version, body in
    current.write(message, version, &body)
    if version >= next { body.writeInteger(addedField) }
}
wire.read = { (type, body, version) throws(FrameError) in
    guard version >= next else { return try current.read(type, body, version) }
    let end = body.writerIndex - MemoryLayout.size(ofValue: addedField)
    guard end >= body.readerIndex, body.getInteger(at: end) == addedField else {
        throw .invalid(field: "additional field")
    }
    return try current.read(
        type, body.getSlice(at: body.readerIndex, length: end - body.readerIndex) ?? body, version)
}
var versions = Versions.current
versions.software += "+next"
versions.wire = wire
versions.store += 1

func load() -> Configuration? {
    ConfigurationLoader.load(file: CommandLine.arguments.last ?? "", environment: environment).configuration
}

guard CommandLine.arguments.dropFirst().first == "run", let configuration = load() else {
    FileHandle.standardError.write(Data("prodha-next run --config FILE\n".utf8))
    exit(64)
}
exit(Daemon.run(configuration, environment: environment, versions: versions) { load() })
