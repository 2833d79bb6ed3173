// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An entry of the chain's active schedule, or of one that will replace it.
public struct ScheduledProducer: Hashable, Sendable {
    /// The raw value is the name in nodeos's answer and in the status document.
    public enum Stage: String, Hashable, Sendable {
        case active, pending, proposed
    }

    public var name: Name
    public var stage: Stage
    /// Nil if nodeos names no key.
    public var authority: SigningAuthority?

    public init(name: Name, stage: Stage, authority: SigningAuthority?) {
        (self.name, self.stage, self.authority) = (name, stage, authority)
    }
}

/// A producer's block is valid if the weights of the keys that have signed it reach the threshold.
public struct SigningAuthority: Hashable, Sendable {
    public struct Key: Hashable, Sendable {
        /// The public key, as nodeos writes it.
        public var text: String
        public var weight: UInt16

        public init(text: String, weight: UInt16) { (self.text, self.weight) = (text, weight) }
    }

    public var threshold: UInt32
    public var keys: [Key]

    public init(threshold: UInt32, keys: [Key]) { (self.threshold, self.keys) = (threshold, keys) }

    public init(key: String) { self.init(threshold: 1, keys: [Key(text: key, weight: 1)]) }
}
