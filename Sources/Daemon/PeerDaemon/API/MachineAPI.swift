// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Configuration
import Glibc
import NIOCore
import Raft
import Vocabulary

/// The routes with which `restart`, `reinit` and `snapshot` reach this peer's machine. The peer only passes the request to
/// root, and serves root's answer. It keeps no state, because it may be the one that is restarted.
struct MachineAPI: APISection {
    let group: any Group

    var routes: [ServedEndpoint] {
        [serve(Endpoints.machine, by: { _ in try show() }), operation(Endpoints.requestOfMachine, submit)]
    }

    private var label: String { "\(group.settings.atStart.regionName)/\(group.id.value)" }

    private func files() throws -> RootRequestFiles {
        guard let files = RootRequestFiles.ofThisPeer else {
            throw Rejection(
                .requestRefused,
                withoutEffect(
                    "\(label) does not run under the unit prodha@.service, so it cannot ask root",
                    remedy: "run the command on its machine, without a peer's name"))
        }
        return files
    }

    private func show() throws -> Answer<MachineDocument> {
        let files: RootRequestFiles = try files()
        return Workers.snapshotLoop.submit { .document(files.read()) }.hop(to: group.eventLoop)
    }

    private func submit(_ body: MachineRequest, _ act: OperatorAct) throws -> Answer<MachineDocument> {
        // A supply skips root's check that the group can spare this nodeos, which `snapshots/create` makes instead.
        guard body.action != .supply, let request = RootRequest(body.action, body.mode, id: body.id) else {
            throw Rejection.malformed(
                "id has 16 hex digits in lower case, a snapshot has only the mode run, and supply is no action here")
        }
        guard "\(body.region)/\(body.peer)" == label else {
            throw Rejection(.requestRefused, withoutEffect("this is \(label), and the request names another peer"))
        }
        let files: RootRequestFiles = try files()
        return Workers.snapshotLoop.submit { (try files.submit(request), files.read()) }
            .hop(to: group.eventLoop).assumeIsolated().map { submission, after in
                if submission.isWritten {
                    announce(request, act)
                } else if submission.before.active != request.line, submission.before.answer(to: request) == nil {
                    return .error(.busy, message: withoutEffect("root works on another request of \(label)"))
                }
                return .document(after)
            }.recover { .error(.requestRefused, message: withoutEffect("\($0)")) }.nonisolated()
    }

    /// Root does not learn who has asked, so this is the record of that.
    private func announce(_ request: RootRequest, _ act: OperatorAct) {
        guard request.mode != .plan else { return }
        group.announce(
            .nodeos, "\(act.who.isEmpty ? act.from : act.who) asks root for: \(request.action.command)",
            ["action": .string(request.action.rawValue), "from": .string(act.from)])
    }
}

extension RootRequestFiles {
    /// Nil without the package's unit.
    static let ofThisPeer: RootRequestFiles? = getenv(variable).map { RootRequestFiles(instance: String(cString: $0)) }
}
