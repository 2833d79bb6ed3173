// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Simulation

// An unlisted node is linked to each machine for the whole run, and tries to get a block that the group has not committed.
// It needs no fault of its own: it waits for those of the group.

extension GuardedRun {
    func watch(_ machine: Machine) {
        readNowAndThen(machine)
        forgeCopies(for: machine)
    }

    /// Between two reads, a block can be orphaned, its rival can become irreversible, and nodeos can forget both.
    private func readNowAndThen(_ machine: Machine) {
        timeline.after(chain.random.milliseconds(1000...20_000)) { [self] in readNowAndThen(machine) }
        let (port, nodeos) = (machine.slowPort, machine.nodeos)
        port.accept()
        machine.peer?.whenRunning { peer in
            port.isRead = true
            peer.readBacklog(of: port)
            peer.after(milliseconds(20)) { _ in port.isRead = false }
        }
        // It also syncs some old blocks.
        let last = nodeos.head.ancestor(at: nodeos.head.number - chain.random.pick([0, 3, 30]))
        let blocks = sequence(first: last, next: \.parent).prefix(5).filter(nodeos.canShow)
        for block in blocks.reversed() { nodeos.send(.block(block), over: port) }
    }

    /// The unlisted node predicts the header of nodeos's uncommitted block, but cannot sign it.
    private func forgeCopies(for machine: Machine) {
        timeline.after(chain.random.milliseconds(200...1000)) { [self] in forgeCopies(for: machine) }
        let head = machine.nodeos.head
        guard head.isSignedByGate, !head.isCommitted else { return }
        machine.slowPort.arrive(.block(Block(forging: head)))
    }
}
