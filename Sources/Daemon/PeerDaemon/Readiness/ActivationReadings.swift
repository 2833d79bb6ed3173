// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import NodeosAPI

/// What nodeos has said about the transaction `actfinkey`. A member is nil while nodeos has not answered that question.
///
/// The transaction itself cannot be tried: it would move the producer's votes to this machine.
struct ActivationReadings: Sendable {
    /// In microseconds and bytes. The action proposes a policy with the keys of all finalizers, and has about 150 bytes.
    static let leastCPU: Int64 = 2000
    static let leastNET: Int64 = 320

    var acceptsTransactions: Bool?
    /// The inner nil says that the chain has no such account.
    var account: ChainAccount??
    var isKeySufficient: Bool?

    /// Nil unless the answers show an obstacle, or rule out each one.
    /// - Parameter lists: nil if nodeos does not show them.
    func test(of name: Name, permission: Name, contract: Name, lists: BlockLists? = nil) -> StatusDocument
        .ActivationTest?
    {
        let isListed: Bool = lists?.permit(FinalizerSettings.action, of: contract, by: name) == false
        let obstacle: StatusDocument.ActivationTest.Obstacle? =
            isListed ? .blacklisted : obstacle(permission: permission, contract: contract)
        guard obstacle != nil || acceptsTransactions != nil && account != nil && isKeySufficient != nil else {
            return nil
        }
        return StatusDocument.ActivationTest(account: "\(name)", permission: "\(permission)", obstacle: obstacle)
    }

    private func obstacle(permission: Name, contract: Name) -> StatusDocument.ActivationTest.Obstacle? {
        if acceptsTransactions == false { return .refusesTransactions }
        guard let answer = account else { return nil }
        guard let account = answer else { return .noAccount }
        guard account.has(permission) else { return .noPermission }
        if isKeySufficient == false { return .wrongKey }
        guard account.permits(FinalizerSettings.action, of: contract, to: permission) else { return .notLinked }
        if account.freeCPU ?? .max < Self.leastCPU { return .noCPU }
        return account.freeNET ?? .max < Self.leastNET ? .noNET : nil
    }
}
