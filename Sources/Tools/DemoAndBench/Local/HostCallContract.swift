// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys

/// A contract for `eosio` with one action, whose data it hands to one function of the host. It is assembled here, as
/// the bytes of a WebAssembly module, so that the demonstration and the tests need no contract compiler.
package struct HostCallContract: Sendable {
    private enum Value: UInt8 {
        case i32 = 0x7f
        case i64 = 0x7e
    }
    private enum Argument {
        /// Where the data starts, and how long it is.
        case address, size
        case zero

        var type: Value { self == .zero ? .i64 : .i32 }
        var code: [UInt8] {
            switch self {
            case .address: [0x41, HostCallContract.place]
            case .size: [0x10, 0]
            case .zero: [0x42, 0]
            }
        }
    }

    /// Where the data lies in memory; a host takes 0 for no address.
    private static let place: UInt8 = 16

    package let action: String
    private let function: String
    private let arguments: [Argument]
    private let result: Value?

    /// A packed list of producers and their keys becomes the schedule.
    package static let schedule = HostCallContract(
        action: "setprods", function: "set_proposed_producers", arguments: [.address, .size], result: .i64)
    /// The digest of a protocol feature: it is active from the next block on.
    package static let feature = HostCallContract(
        action: "activate", function: "preactivate_feature", arguments: [.address], result: nil)
    /// A packed policy of finalizers, format 0. The first one begins Savanna.
    package static let finalizers = HostCallContract(
        action: "setfinalizer", function: "set_finalizers", arguments: [.zero, .address, .size], result: nil)

    package var code: [UInt8] {
        get throws {
            func section(_ number: UInt8, _ body: [UInt8]) -> [UInt8] { [number] + [UInt8].counted(body) }
            func text(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + Array(text.utf8) }
            func type(_ parameters: [Value], _ results: [Value]) -> [UInt8] {
                [0x60, UInt8(parameters.count)] + parameters.map(\.rawValue)
                    + [UInt8(results.count)] + results.map(\.rawValue)
            }
            let types =
                type([], [.i32]) + type([.i32, .i32], [.i32])
                + type(arguments.map(\.type), result.map { [$0] } ?? []) + type([.i64, .i64, .i64], [])
            let imported =
                text("env") + text("action_data_size") + [0, 0] + text("env") + text("read_action_data") + [0, 1]
                + text("env") + text(function) + [0, 2]
            let exported = text("memory") + [2, 0] + text("apply") + [0, 3]
            let name = Self.signed(Int64(bitPattern: try Name(action).rawValue))
            // apply(receiver, code, action): if action is this one, read_action_data(place, size), then the function.
            let wanted: [UInt8] = [0x20, 2, 0x42] + name + [0x51, 0x04, 0x40]
            let read: [UInt8] = [0x41, Self.place, 0x10, 0, 0x10, 1, 0x1a]
            let call = arguments.flatMap(\.code) + [0x10, 2] + (result == nil ? [] : [0x1a])
            let body: [UInt8] = [0] + wanted + read + call + [0x0b, 0x0b]
            return [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0] + section(1, [4] + types) + section(2, [3] + imported)
                + section(3, [1, 3]) + section(5, [1, 0, 1]) + section(7, [2] + exported)
                + section(10, [1] + [UInt8].counted(body))
        }
    }

    /// LEB128 of a signed number.
    private static func signed(_ value: Int64) -> [UInt8] {
        var (value, bytes) = (value, [UInt8]())
        while true {
            let byte = UInt8(truncatingIfNeeded: value) & 0x7f
            value >>= 7
            if value == 0 && byte & 0x40 == 0 || value == -1 && byte & 0x40 != 0 { return bytes + [byte] }
            bytes.append(byte | 0x80)
        }
    }

    /// The data of the action `setcode` that gives `eosio` this contract.
    package func installation() throws -> [UInt8] {
        [UInt8].littleEndian(try Name("eosio").rawValue) + [0, 0] + [UInt8].counted(try code)
    }

    /// The data for `schedule`. Each producer makes twelve blocks in a row, in this order.
    package static func proposal(_ producers: [(name: String, key: String)]) throws -> [UInt8] {
        let packed = try producers.flatMap { producer in
            [UInt8].littleEndian(try Name(producer.name).rawValue) + (try PublicKey(text: producer.key)).packed
        }
        return [UInt8].varuint32(producers.count) + packed
    }
}
