// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Configuration
import NIOCore
import NIOPosix
import Networking
import Transport
import Vocabulary

/// What a configuration file says about the peers' own ports. A command uses them when no API answers.
struct PeerPorts: Hashable, Sendable {
    private let configuration: Configuration
    private let isSelfGiven: Bool

    /// - Parameter configuration: nil if the file does not say which peer it is for.
    init?(_ directory: PeerDirectory, _ configuration: Configuration?, environment: [String: String]) {
        isSelfGiven = configuration != nil
        let overrides = ConfigurationLoader.Overrides(selfID: directory.peers.first?.id)
        guard
            let configuration = configuration
                ?? ConfigurationLoader.load(
                    file: directory.file, overrides: overrides, environment: environment, purpose: .tool
                ).configuration
        else { return nil }
        self.configuration = configuration
    }

    var region: String { configuration.regionName }

    private var candidates: [Peer] { configuration.peers.filter { !isSelfGiven || $0.id == configuration.selfID } }

    /// Finds the peer of this machine; an operator's own machine has none. Nil if the round needs no ports.
    func localPeer(for purpose: ClusterClient.Purpose, timeoutMS: Int64, on eventLoop: any EventLoop)
        -> EventLoopFuture<
            MachinePeer?
        >?
    {
        guard purpose == .showing || configuration.peers.contains(where: hasHiddenAPI) else { return nil }
        return candidates.ofThisMachine(within: .milliseconds(timeoutMS), on: eventLoop).map(localPeer)
    }

    private func localPeer(among local: [Peer]) -> MachinePeer? {
        // Behind NAT a peer's address is not the machine's, but the unit's own file is there.
        let peer =
            local.count == 1
            ? local.first : isSelfGiven && UsualFile.isUsual(configuration.file) ? candidates.first : nil
        return peer.map {
            MachinePeer(
                region: region, id: $0.id, service: UsualFile.service(of: configuration.file, peer: $0.id),
                file: configuration.file)
        }
    }

    /// An https address in a file without `api.tls` is that of a proxy, or the file is an operator's own.
    private func hasHiddenAPI(_ peer: Peer) -> Bool {
        configuration.apiListen.isLoopback && !peer.api.endpoint.isLoopback
            && (peer.api.scheme == .http || configuration.apiTLS != nil)
    }

    /// The peer, if its API was not reached only because it listens on the loopback of another machine.
    private func hiddenPeer(of report: StatusReply, local: MachinePeer?) -> Peer? {
        guard report.target.region == region, report.failure?.mayBeOfFirewall == true else { return nil }
        return configuration.peers.first {
            $0.id == report.target.id && $0.id != local?.id && hasHiddenAPI($0)
        }
    }

    /// Replaces the failures of such APIs by what the peers' ports show. A status from there is not used: its peer has no
    /// link to those that answered, and may belong to another group by now. The exception is a peer that has seen a copy,
    /// because this machine may be that copy, and has no other way to find out.
    private func examineHidden(
        _ reports: [StatusReply], local: MachinePeer?, timeoutMS: Int64, on eventLoop: any EventLoop
    ) async -> [StatusReply] {
        guard reports.contains(where: { hiddenPeer(of: $0, local: local) != nil }) else { return reports }
        let identity: TLSIdentity? = configuration.tls.flatMap { try? TLSIdentity($0) }
        return await reports.concurrentMap { report in
            guard let peer = hiddenPeer(of: report, local: local) else { return report }
            do {
                guard let answer = try await status(of: peer, as: identity, timeoutMS: timeoutMS, on: eventLoop).get(),
                    answer.status.evidence.links.contains(where: { !$0.copies.isEmpty })
                else { return StatusReply(target: report.target, outcome: .failure(.unlinked)) }
                return StatusReply(target: report.target, outcome: .success(answer))
            } catch {
                return Self.judged(report, byPort: error, timeoutMS: timeoutMS)
            }
        }
    }

    /// Nil if the answer is no status. Fails with a `StatusInquiry.Failure`, or with a `PeerFailure` that says who has answered.
    fileprivate func status(of peer: Peer, as identity: TLSIdentity?, timeoutMS: Int64, on eventLoop: any EventLoop)
        -> EventLoopFuture<PeerAnswer?>
    {
        let start = NIODeadline.now()
        let inquiry: EventLoopFuture<[UInt8]> = StatusInquiry.ask(
            peer.address, as: identity, timeout: .milliseconds(timeoutMS), on: eventLoop)
        return inquiry.flatMapThrowing { json in
            let status: StatusDocument
            do throws(PeerFailure) { status = try StatusDocument(supported: json) } catch {
                guard error.outdatedVersion == nil else { throw error }
                return nil
            }
            guard status.peer.id == peer.id, status.peer.region == region else {
                throw PeerFailure.someoneElse(region: status.peer.region, id: status.peer.id)
            }
            return PeerAnswer(
                status: status, at: .now, roundTrip: Milliseconds(nanoseconds: (NIODeadline.now() - start).nanoseconds))
        }
    }

    private static func judged(_ ofAPI: StatusReply, byPort error: any Error, timeoutMS: Int64) -> StatusReply {
        let failure: PeerFailure? =
            switch error as? StatusInquiry.Failure {
            case .refused: .refused
            case .declined: .unlinked
            case .noAnswer: .portUnreachable("no answer within \(timeoutMS) ms")
            // Only the API's refusal shows that the machine runs.
            case .cannotConnect(let reason) where ofAPI.failure == .refused: .portUnreachable(reason)
            case .cannotConnect: nil
            case nil: error as? PeerFailure
            }
        return failure.map { StatusReply(target: ofAPI.target, outcome: .failure($0)) } ?? ofAPI
    }

    /// Asks the peers of the file's region whose APIs refused the connection, or were silent.
    private func askAll(_ reports: [StatusReply], local: MachinePeer?, timeoutMS: Int64, on eventLoop: any EventLoop)
        async -> [StatusReply]
    {
        let identity: Result<TLSIdentity?, any Error> = Result { try configuration.tls.map { try TLSIdentity($0) } }
        return await reports.concurrentMap { report in
            guard report.target.region == region,
                let peer = configuration.peers.first(where: { $0.id == report.target.id })
            else { return report }
            /// Only an API on the loopback of another machine refuses although its peer may run.
            func unasked(_ why: String) -> StatusReply {
                local != nil && peer.id != local?.id && hasHiddenAPI(peer) ? Self.uncallable(report, why) : report
            }
            guard case .success(let identity) = identity else {
                return unasked("this user cannot read the peers' certificate without sudo")
            }
            do {
                let answer: PeerAnswer? = try await status(of: peer, as: identity, timeoutMS: timeoutMS, on: eventLoop)
                    .get()
                return answer.map { StatusReply(target: report.target, outcome: .success($0)) } ?? report
            } catch StatusInquiry.Failure.declined(let why) {
                return unasked("its peer port gives no status (\(why))")
            } catch {
                guard error is PeerFailure || hiddenPeer(of: report, local: local) != nil else { return report }
                return Self.judged(report, byPort: error, timeoutMS: timeoutMS)
            }
        }
    }
}

extension PeerPorts {
    /// Adds what the ports show about the peers whose APIs gave no status, and whether this machine's peer is among them.
    func complete(
        _ inspection: inout Inspection, local lookUp: EventLoopFuture<MachinePeer?>, for purpose: ClusterClient.Purpose,
        timeoutMS: Int64
    ) async {
        let own: [StatusReply] = inspection.reports.filter { $0.target.region == region }
        // The peer of this machine refuses if it is stopped, because no firewall stands before loopback.
        guard own.contains(where: { $0.failure == .refused || hiddenPeer(of: $0, local: nil) != nil }) else { return }
        let isAllSilent: Bool = own.allSatisfy { $0.failure?.isSilence == true }
        let local: MachinePeer? = try? await lookUp.get()
        let ofPorts: [StatusReply] =
            await isAllSilent
            ? askAll(inspection.reports, local: local, timeoutMS: timeoutMS, on: lookUp.eventLoop)
            : examineHidden(inspection.reports, local: local, timeoutMS: timeoutMS, on: lookUp.eventLoop)
        inspection.reports = zip(inspection.reports, ofPorts).map { ofAPI, ofPort in
            if purpose == .showing { return ofPort }
            guard hiddenPeer(of: ofAPI, local: local) != nil else { return ofAPI }
            return ofPort.answer == nil ? ofPort : Self.uncallable(ofAPI, "no peer here passes requests on")
        }
        inspection.localPeer = local
        inspection.triedPorts = own.filter { isAllSilent || hiddenPeer(of: $0, local: local) != nil }.map(\.target)
    }

    private static func uncallable(_ report: StatusReply, _ why: String) -> StatusReply {
        let text = "its API listens on loopback only, and \(why); run this on another machine of the group"
        return StatusReply(target: report.target, outcome: .failure(.cannotBeCalled(text)))
    }
}

extension Inspection {
    /// Tells a stopped peer from a dead machine where no file has led to its peer port. The other members name that port, and
    /// their firewalls must leave it open, unlike that of the API.
    mutating func findStoppedPeers(within limit: TimeAmount, on eventLoop: any EventLoop) async {
        let round: Inspection = self
        reports = await reports.concurrentMap { report in
            guard report.failure?.mayBeOfFirewall == true, report.failure != .refused,
                !round.triedPorts.contains(report.target), let port = round.peerPort(of: report.target)
            else { return report }
            do {
                try await ClientBootstrap(group: eventLoop).connect(to: port, within: limit, on: eventLoop).get()
                    .close()
                return report
            } catch {
                return error.isRefusedConnection
                    ? StatusReply(target: report.target, outcome: .failure(.refused)) : report
            }
        }
    }

    /// Nil for loopback, which through a tunnel would be that of another machine.
    private func peerPort(of target: PeerTarget) -> HostPort? {
        let links = reports.compactMap(\.answer?.status).filter { $0.peer.region == target.region }.flatMap(\.peers)
        let addresses = links.filter { $0.id == target.id }.compactMap { try? HostPort(parsing: $0.address) }
        return addresses.first { !$0.isLoopback }
    }
}

extension Configuration {
    /// The user of this machine's peer, which the kernel tells from the socket of its signature gate. Nil unless that listens.
    package var userOfRunningPeer: UInt32? {
        guard let gate = nodeos.signer?.listen else { return nil }
        _ = try? NameResolver.shared.addresses(of: gate, on: MultiThreadedEventLoopGroup.singleton.next()).wait()
        return LocalAccount.listening(at: gate)?.id
    }

    /// The peers whose addresses this machine has. It blocks while their names are looked up.
    package var peersOfThisMachine: [Peer] {
        (try? peers.ofThisMachine(within: .seconds(2), on: MultiThreadedEventLoopGroup.singleton.next()).wait()) ?? []
    }
}

extension HostPort {
    /// It blocks. A name that does not resolve in time is not this machine's.
    package var isOfThisMachine: Bool {
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let addresses: [SocketAddress]? = try? NameResolver.shared.addresses(of: self, within: .seconds(2), on: loop)
            .wait()
        return addresses?.contains(where: \.isOfThisMachine) == true
    }
}

extension [Peer] {
    /// A name that does not resolve in time is not this machine's.
    fileprivate func ofThisMachine(within limit: TimeAmount, on eventLoop: any EventLoop) -> EventLoopFuture<[Peer]> {
        let lookUps = map { NameResolver.shared.addresses(of: $0.address, within: limit, on: eventLoop) }
        return EventLoopFuture.whenAllComplete(lookUps, on: eventLoop).map { results in
            zip(self, results).filter { (try? $1.get().contains(where: \.isOfThisMachine)) == true }.map(\.0)
        }
    }
}

extension Configuration {
    /// Of those in this region that answer at their own ports, for a machine whose peer does not run. It blocks.
    package func statusesOfOtherPeers(timeoutMS: Int64 = 3000) -> [StatusDocument] {
        guard let ports = PeerPorts(directory, self, environment: [:]) else { return [] }
        let identity: TLSIdentity? = tls.flatMap { try? TLSIdentity($0) }
        let eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        return peers.filter { $0.id != selfID }.map {
            ports.status(of: $0, as: identity, timeoutMS: timeoutMS, on: eventLoop)
        }
        .compactMap { try? $0.wait()?.status }
    }
}
