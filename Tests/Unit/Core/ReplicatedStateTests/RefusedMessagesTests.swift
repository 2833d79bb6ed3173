// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import ReplicatedState

@Suite struct RefusedMessagesTests {
    private func entry(_ numbers: ClosedRange<UInt8>, capacity: Int) -> RefusedMessages {
        var entry = RefusedMessages(capacity: capacity)
        for number in numbers { entry.add(.sha256([number]), errorCode: UInt64(number)) }
        return entry
    }

    private func state(after entries: [RefusedMessages]) -> GroupState {
        var state = GroupState()
        for entry in entries {
            let applied = state.apply(Entry(index: state.index + 1, term: 1, kind: .noop, payload: entry.encoded()))
            #expect(applied == .accepted)
        }
        return state
    }

    @Test func theLatestAreKeptAndASmallerCapacityDropsNone() {
        let kept = state(after: [entry(1...4, capacity: 4), entry(4...5, capacity: 2)]).refusedMessages
        let codes = (UInt8(1)...5).map { kept[.sha256([$0])] }
        #expect(codes == [nil, 2, 3, 4, 5])
    }

    @Test func aSnapshotHasTheRefusalsInFrontOfAnOlderForm() {
        let (with, without) = (state(after: [entry(1...3, capacity: 4)]), state(after: [RefusedMessages()]))
        let snapshot = with.snapshot()
        #expect(snapshot.state.first == 8 && GroupState(snapshot) == with)
        let (refusals, rest) = snapshot.splittingOffRefusals()
        #expect(rest == without.snapshot() && rest.state.first == 4 && refusals + rest.state == snapshot.state)
    }

    @Test func onlyTheExactBinaryFormIsRead() {
        func number(_ value: Int) -> [UInt8] { withUnsafeBytes(of: value.littleEndian) { Array($0) } }
        func form(_ capacity: Int, _ items: [UInt8]) -> [UInt8] {
            Array([[1], number(capacity), number(items.count), items].joined())
        }
        let item = Checksum256.sha256([7]).bytes + number(7)
        #expect(entry(7...7, capacity: 2).encoded() == form(2, item))
        let malformed = [form(0, item), form(2, item + item), form(2, item + [0]), form(2, [0]), form(1 << 20, item)]
        #expect(malformed.allSatisfy { RefusedMessages(encoded: $0) == nil })
    }
}
