// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import KeyRecovery
import Keys
import Vocabulary

@testable import Antelope

extension SignedBlock {
    /// The block as nodeos gives it at `/v1/chain/get_raw_block`.
    func json() throws -> [UInt8] {
        var json = JSONBytes(room: 1024 + 5 * bytes.count / 2)
        json.text(#"{"timestamp":""#)
        // nodeos writes no Z.
        json.text(header.timestamp.description.dropLast())
        json.text(#"","producer":""#)
        json.text(header.producer.description)
        json.text(#"","confirmed":"#)
        json.number(header.confirmed)
        json.text(#","previous":""#)
        json.checksum(header.previous.checksum)
        json.text(#"","transaction_mroot":""#)
        json.checksum(header.transactionRoot)
        json.text(#"","action_mroot":""#)
        json.checksum(header.actionRoot)
        json.text(#"","schedule_version":"#)
        json.number(header.scheduleVersion)
        if let schedule = header.newProducers {
            json.text(#","new_producers":{"version":"#)
            json.number(schedule.version)
            json.text(#","producers":["#)
            for (index, producer) in schedule.producers.enumerated() {
                let key = try PublicKey(packed: producer.key).description
                json.text(index == 0 ? #"{"producer_name":""# : #",{"producer_name":""#)
                json.text(producer.name.description)
                json.text(#"","block_signing_key":""#)
                json.text(key)
                json.text(#""}"#)
            }
            json.text("]}")
        }
        json.text(#","header_extensions":"#)
        json.extensions(header.extensions)
        json.text(#","producer_signature":""#)
        json.text(signature.text)
        json.text(#"","transactions":["#)
        for (index, receipt) in receipts.enumerated() {
            if index > 0 { json.text(",") }
            write(receipt, to: &json)
        }
        json.text(#"],"block_extensions":"#)
        json.extensions(extensions)
        json.text("}")
        return json.bytes
    }

    private func write(_ receipt: TransactionReceipt, to json: inout JSONBytes) {
        json.text(#"{"status":""#)
        json.text(receipt.status.jsonName)
        json.text(#"","cpu_usage_us":"#)
        json.number(receipt.cpuUsageMicroseconds)
        json.text(#","net_usage_words":"#)
        json.number(receipt.netUsageWords)
        switch receipt.transaction {
        case .id(let id):
            json.text(#","trx":[0,""#)
            json.checksum(id)
            json.text(#""]}"#)
        case .packed(let packed):
            json.text(#","trx":[1,{"signatures":["#)
            for (index, signature) in signatures(of: packed).enumerated() {
                json.text(index == 0 ? "\"" : ",\"")
                json.text(signature.text)
                json.text("\"")
            }
            json.text(#"],"compression":""#)
            json.text("\(packed.compression)")
            json.text(#"","packed_context_free_data":""#)
            json.hex(bytes[packed.contextFreeData])
            json.text(#"","packed_trx":""#)
            json.hex(bytes[packed.transaction])
            json.text(#""}]}"#)
        }
    }

    /// They parsed once already, so none is left out.
    private func signatures(of packed: PackedTransaction) -> [Signature] {
        var reader = ByteReader(bytes[packed.signatureList])
        let list = try? reader.transactionSignatures()
        return list ?? []
    }
}

/// JSON being written. Texts are known not to need escapes: digits, names, base 58.
private struct JSONBytes {
    private(set) var bytes: [UInt8] = []

    init(room: Int) { bytes.reserveCapacity(room) }

    mutating func text(_ text: some StringProtocol) { bytes.append(contentsOf: text.utf8) }

    mutating func number(_ value: some UnsignedInteger) { text(String(value)) }

    mutating func checksum(_ checksum: Checksum256) { hex(checksum.bytes) }

    mutating func hex(_ data: some Sequence<UInt8>) { bytes += Hex.encode(Array(data)).utf8 }

    mutating func extensions(_ list: [BlockHeader.Extension]) {
        text("[")
        for (index, each) in list.enumerated() {
            text(index == 0 ? "[" : ",[")
            number(each.kind)
            text(",\"")
            hex(each.data)
            text("\"]")
        }
        text("]")
    }
}
