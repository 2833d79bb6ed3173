// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

// The producer schedule, and the system contract's table of producers.

extension NodeosDocuments {
    /// The answer of `get_producer_schedule`.
    static func activeSchedule(_ json: [UInt8]) throws(InvalidJSON) -> ActiveSchedule {
        var scanner = JSONScanner(json)
        var producers: [ScheduledProducer] = []
        var version: UInt32 = 0
        try scanner.object { scanner, name throws(InvalidJSON) in
            guard let stage = ScheduledProducer.Stage(rawValue: name) else { return try scanner.skip() }
            guard !scanner.null() else { return }
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "version" where stage == .active: version = try scanner.integer()
                case "producers":
                    try scanner.array { scanner, _ throws(InvalidJSON) in
                        producers.append(try scheduledProducer(&scanner, in: stage))
                    }
                default: try scanner.skip()
                }
            }
        }
        try scanner.end()
        func turns(_ stage: ScheduledProducer.Stage) -> ProducerSchedule? {
            let names = producers.filter { $0.stage == stage }.map(\.name)
            return names.isEmpty ? nil : ProducerSchedule(names)
        }
        guard let active = turns(.active) else { throw scanner.invalid("an active schedule") }
        let keys = producers.map { ($0.name, Set($0.authority?.keys.map(\.text) ?? [])) }
        var schedule = ActiveSchedule(turns: active, keys: Dictionary(keys) { $0.union($1) })
        schedule.version = version
        schedule.upcoming = [.pending, .proposed].compactMap(turns)
        schedule.producers = producers
        return schedule
    }

    private static func scheduledProducer(
        _ scanner: inout JSONScanner, in stage: ScheduledProducer.Stage
    ) throws(InvalidJSON) -> ScheduledProducer {
        var name = ""
        var authority: SigningAuthority?
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "producer_name": name = try scanner.string()
            case "block_signing_key" where authority == nil: authority = SigningAuthority(key: try scanner.string())
            case "authority": authority = try signingAuthority(&scanner) ?? authority
            default: try scanner.skip()
            }
        }
        guard !name.isEmpty, let account = try? Name(name) else { throw scanner.invalid("an account") }
        return ScheduledProducer(name: account, stage: stage, authority: authority)
    }

    /// The producer's row of the table `producers`. Rows from before `regproducer2` have only a key.
    static func registeredAuthority(_ json: [UInt8], of producer: Name) throws(InvalidJSON) -> SigningAuthority? {
        try JSONScanner.values(in: json, at: ["rows", "*"]) { scanner throws(InvalidJSON) -> SigningAuthority? in
            var (owner, key, isActive) = ("", "", false)
            var authority: SigningAuthority?
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "owner": owner = try scanner.string()
                case "producer_key": key = try scanner.string()
                case "producer_authority": authority = try signingAuthority(&scanner)
                case "is_active": isActive = try flag(&scanner)
                default: try scanner.skip()
                }
            }
            guard !owner.isEmpty, !key.isEmpty else { throw scanner.invalid("a member of a producer's row") }
            return owner == "\(producer)" && isActive ? authority ?? SigningAuthority(key: key) : nil
        }.first
    }

    /// nodeos writes a contract's `bool` as a boolean or as a number, depending on its version.
    private static func flag(_ scanner: inout JSONScanner) throws(InvalidJSON) -> Bool {
        if let value = try? scanner.bool() { return value }
        return try scanner.integer(UInt8.self) != 0
    }

    /// `block_signing_authority`, a variant: its kind, then its value. Nil if it has no keys.
    private static func signingAuthority(_ scanner: inout JSONScanner) throws(InvalidJSON) -> SigningAuthority? {
        guard !scanner.null() else { return nil }
        var authority = SigningAuthority(threshold: 1, keys: [])
        try scanner.array { scanner, index throws(InvalidJSON) in
            guard index == 1 else { return try scanner.skip() }
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "threshold": authority.threshold = try scanner.integer()
                case "keys":
                    try scanner.array { scanner, _ throws(InvalidJSON) in
                        authority.keys.append(try weightedKey(&scanner))
                    }
                default: try scanner.skip()
                }
            }
        }
        return authority.keys.isEmpty ? nil : authority
    }

    private static func weightedKey(_ scanner: inout JSONScanner) throws(InvalidJSON) -> SigningAuthority.Key {
        var key = SigningAuthority.Key(text: "", weight: 0)
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "key": key.text = try scanner.string()
            case "weight": key.weight = try scanner.integer()
            default: try scanner.skip()
            }
        }
        return key
    }
}
