// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha discard-loss`. It needs no leader: each peer has its own copy of a record.

extension ConfirmationPrompt {
    public static func discardingLoss(atEpoch epoch: Epoch, in region: String) -> ConfirmationPrompt {
        ConfirmationPrompt(
            text: "Delete the record of what \(printable(region, limit: 80)) lost at epoch \(epoch), with its "
                + "transactions? This cannot be undone.")
    }
}

extension OperationRunner {
    /// Deletes a record at each peer of the region that has it.
    public func discardLoss(atEpoch epoch: Epoch, _ request: OperationRequest) -> CommandResult {
        let run: OperationRun = OperationRun(request, by: self)
        do throws(CommandError) {
            let region: RegionView = try run.inspect()
            let answers = client.lossDocuments(of: region)
            let keepers = answers.filter { $0.document.records.contains { $0.superseded.epoch == epoch } }
            let silent = region.peers.compactMap(\.id).filter { id in !answers.contains { $0.peer.id == id } }
            var remaining = silent.isEmpty ? [] : ["\(peerNames(silent)) did not answer"]
            guard !keepers.isEmpty else {
                let epochs = Set(answers.flatMap { $0.document.records }.map(\.superseded.epoch)).sorted()
                let others = epochs.isEmpty ? [] : ["it has records of \(enumeration(epochs.map(\.description)))"]
                let absence: String = "no record of a loss at epoch \(epoch) was found in \(region.label)"
                let text: String = ([absence] + others + remaining).joined(separator: "; ")
                if silent.isEmpty { return run.unchanged(text) }
                throw .refused(.noAnswer, text, as: .unreachable)
            }
            let question: ConfirmationPrompt = .discardingLoss(atEpoch: epoch, in: region.label)
            guard ask.map({ question.isConfirmed(by: $0(question.prompt)) }) ?? true else { throw .notConfirmed() }
            var done: [Int] = []
            for (peer, _) in keepers {
                do throws(CommandError) {
                    try call(Endpoints.discardLoss, LossDiscardRequest(epoch: epoch), of: peer, request.metadata)
                    done.append(peer.id ?? -1)
                } catch {
                    guard !done.isEmpty else { throw error }
                    remaining.append("\(error)")
                }
            }
            let text = "the record of the loss at epoch \(epoch) is deleted at \(peerNames(done)) of \(region.label)"
            guard remaining.isEmpty else {
                let rest = remaining.joined(separator: "; ")
                return run.result(.halfway, cause: .peersRemain, "\(text); \(rest); repeat the command later")
            }
            return run.done(text)
        } catch {
            return run.result(error)
        }
    }
}
