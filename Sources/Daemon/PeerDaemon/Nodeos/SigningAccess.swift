// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import HTTP
import Keys
import NIOConcurrencyHelpers
import Networking

/// Who may ask the signature gate. A request that is turned away here changes nothing in the gate.
struct SigningAccess: Sendable {
    enum Refusal: String {
        /// A web page could use up the permit.
        case notNodeos = "not_nodeos"
        case wrongSecret = "wrong_secret"
        case wrongAccount = "wrong_account"
    }

    let names: HostNames
    /// Without it, the caller's account decides.
    let secret: SigningSecret?
    let nodeos: NodeosAccount

    func refusal(of request: Request) -> Refusal? {
        guard !request.isFromAPage, names.foreignName(in: request) == nil else { return .notNodeos }
        if let secret { return secret.admits(path: request.path) ? nil : .wrongSecret }
        guard let account = request.clientAccount else { return .wrongAccount }
        return account.isPrivileged || nodeos.isUser(account) ? nil : .wrongAccount
    }

    /// What the log says of a refusal; nil if it is not worth a line.
    func explanation(of refusal: Refusal, _ request: Request) -> String? {
        switch refusal {
        case .notNodeos: nil
        case .wrongSecret:
            "refused a signing request without the right secret: if it came from nodeos, compare the end of the URL in "
                + "its signature-provider with nodeos.signer.secret_file"
        case .wrongAccount:
            "refused a signing request of \(request.clientAccount?.description ?? "an unknown account"), which is not "
                + "nodeos's user: if nodeos runs as that user now, restart this peer, or set nodeos.signer.secret_file"
        }
    }
}

/// The user of the local nodeos: the owner of its listener. May be used from any thread.
///
/// That must also be the first owner that this process has seen. Otherwise any account could become that user, by taking the
/// port while nodeos restarts.
final class NodeosAccount: Sendable {
    private let owner: @Sendable () -> LocalAccount?
    private let first: NIOLockedValueBox<LocalAccount?> = NIOLockedValueBox(nil)

    /// - Parameter owner: finds the present owner, if there is a listener.
    init(owner: @escaping @Sendable () -> LocalAccount?) { self.owner = owner }

    /// Call this once a second.
    func noteOwner() { first.withLockedValue { $0 = $0 ?? owner() } }

    func isUser(_ account: LocalAccount) -> Bool {
        noteOwner()
        return first.withLockedValue { $0 } == account && owner() == account
    }
}
