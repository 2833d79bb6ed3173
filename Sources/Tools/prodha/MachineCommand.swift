// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations

/// A subcommand that works on this machine, or on that of the peer that it names.
protocol MachineCommand: ClientCommand, SessionCommand {
    var own: OwnPeerOptions { get }
}

extension MachineCommand {
    var target: TargetOptions { own.target }
    var canBeWatched: Bool { false }
    func confirmation(region _: String) -> Confirmation? { .byCommand }

    /// A request to root carries no option, so the command would do something else than the operator has typed.
    /// - Parameter options: whether each was given.
    func refuseLocalOptions(_ options: KeyValuePairs<String, Bool>) throws {
        let hasID: Bool = own.instance.flatMap { Int($0) } != nil
        guard let name = options.first(where: \.value)?.key ?? (hasID ? "--self" : nil) else { return }
        throw ValidationError(
            "\(name) works only on the machine itself, because a peer cannot pass options to root; run the command in a "
                + "shell there, without a peer's name or --all")
    }

    /// An interactive console asks even with `--yes`, as it does for every change.
    func consent(_ question: String, isDryRun: Bool, isConfirmed: Bool) -> RemoteMachine.Consent {
        if isDryRun { return .dryRun }
        if isConfirmed, Invocation.current.ownsProcess || Invocation.current.ask == nil { return .given }
        return .ask { plan throws(CommandError) in try target.confirm(plan, question, isConfirmed: false) }
    }

    /// Has root do the action on the machine of that peer, and prints the result.
    func request(
        _ action: RootRequest.Action, of peer: PeerName, in region: String? = nil, _ consent: RemoteMachine.Consent
    )
        throws
    {
        let machine: RemoteMachine = try RemoteMachine(
            named: peer, in: region, own.targetOfGroup().client(), who: OperationOptions.whoami())
        let result: RootAnswer.Result = try concluding { () throws(CommandError) in try machine.perform(action, consent)
        }
        try target.print(result.text(of: action, as: target.output))
    }

    /// After ^C the console shows only a final message, and the operator must learn that the work continues.
    func concluding<Value>(_ work: () throws(CommandError) -> Value) throws(CommandError) -> Value {
        do { return try work() } catch {
            let invocation: Invocation = Invocation.current
            guard invocation.isStopped, !invocation.ownsProcess else { throw error }
            invocation.sink.conclude(
                printsErrorsAsJSON
                    ? error.document.json() + "\n" : folded("prodha: \(error)", width: invocation.errorTerminal.width))
            throw .silent(exitCode: error.exitCode)
        }
    }
}

extension ArgumentHelp {
    static var peerOfMachine: ArgumentHelp {
        ArgumentHelp("The peer, as ID, REGION/ID or host. Default: this machine's, as root.", valueName: "peer")
    }
}
