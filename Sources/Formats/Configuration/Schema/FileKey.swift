// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// An object of the configuration file, whose keys fill the properties of a value.
protocol FileObject: Hashable, Sendable {
    /// Creates the object with all defaults.
    init()
    /// The keys are read in this order, so a default may depend on earlier keys.
    static var keys: [FileKey<Self>] { get }
}

struct KeyTraits: OptionSet, Sendable {
    let rawValue: Int

    /// EOSIO-Taurus has this key, too.
    static let taurus = KeyTraits(rawValue: 1)
    /// SIGHUP applies a new value. Other keys need a restart.
    static let reloaded = KeyTraits(rawValue: 2)
    /// `prodha config` can set it for all peers. Such a value must be no secret, and name nothing on a machine.
    static let shared: KeyTraits = KeyTraits(rawValue: 4)
}

/// A key of the configuration file.
///
/// Its declaration decides how it is read, checked, shown and documented, and whether SIGHUP changes it. Rules between
/// several keys are in `ConfigurationRules`.
struct FileKey<Object: FileObject>: Sendable {
    let known: KnownKey
    /// Fills the property from the file's value, if there is one.
    let read: @Sendable (_ given: [String: Field], _ object: Field, inout Object) -> Void
    /// Returns nil if the key is to be omitted.
    let show: @Sendable (Object) -> JSONValue?
    let secrets: @Sendable (Object) -> [String]
    /// Copies the value from `new` if the key is reloadable.
    let reload: @Sendable (inout Object, _ new: Object) -> Void

    /// - Parameters:
    ///   - path: the property. Its initial value is the default.
    ///   - required: the suggestion if the key is missing; nil for an optional key.
    ///   - requiredWith: for the manual, the setting with which a rule demands this key.
    ///   - defaultText: describes the default in the manual, if it is not the property's initial value.
    ///   - from: computes a default that depends on other keys.
    ///   - help: all that prodha(5) and Documentation/reference/configuration.md say of the key. Literals, commands
    ///     and paths of pages stand in backquotes.
    init<Value>(
        _ name: String, _ path: WritableKeyPath<Object, Value> & Sendable, _ kind: Kind<Value>,
        is traits: KeyTraits = [], required: String? = nil, requiredWith: String? = nil, defaultText: String? = nil,
        from: (@Sendable (Object) -> Value)? = nil, _ help: String
    ) {
        let initial = kind.show(Object()[keyPath: path])?.plainText ?? "none"
        let absence: KnownKey.Absence =
            if required != nil || requiredWith != nil {
                .required(with: requiredWith)
            } else if let defaultText {
                .described(defaultText)
            } else {
                initial == "none" ? .described(initial) : .value(initial)
            }
        known = KnownKey(
            name: name, isTaurus: traits.contains(.taurus), isReloaded: traits.contains(.reloaded),
            isShared: traits.contains(.shared),
            type: kind.name + (kind.bounds.map { ", \($0)" } ?? ""), absence: absence, help: help,
            isList: kind.isList, members: kind.members)
        read = { given, object, value in
            if let from { value[keyPath: path] = from(value) }
            if let field = given[name] {
                if let new = kind.read(field, default: value[keyPath: path]) { value[keyPath: path] = new }
            } else if let required {
                object.findings.error(object.path(of: name), "\(object.path(of: name)) is missing", required)
            }
        }
        show = { kind.show($0[keyPath: path]) }
        secrets = { kind.secrets($0[keyPath: path]) }
        reload = { object, new in
            if traits.contains(.reloaded) {
                object[keyPath: path] = new[keyPath: path]
            } else {
                kind.reload(&object[keyPath: path], new[keyPath: path])
            }
        }
    }

    /// A key whose property is optional.
    init<Value>(
        _ name: String, _ path: WritableKeyPath<Object, Value?> & Sendable, _ kind: Kind<Value>,
        is traits: KeyTraits = [], required: String? = nil, requiredWith: String? = nil, defaultText: String? = nil,
        _ help: String
    ) {
        self.init(
            name, path, kind.optional, is: traits, required: required, requiredWith: requiredWith,
            defaultText: defaultText, help)
    }
}

extension FileObject {
    func shown(_ keys: [FileKey<Self>]) -> [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: keys.compactMap { key in key.show(self).map { (key.known.name, $0) } })
    }
}

extension Optional {
    /// Makes a writable key path through an optional. Writing has no effect while the optional is nil.
    subscript<Value>(_ path: WritableKeyPath<Wrapped, Value> & Sendable) -> Value? {
        get { self?[keyPath: path] }
        set { if let newValue { self?[keyPath: path] = newValue } }
    }
}

extension JSONValue {
    /// The value as the manual and messages quote it.
    var plainText: String {
        switch self {
        case .bool(let flag): "\(flag)"
        case .integer(let number): "\(number)"
        case .number(let number): "\(number)"
        case .string(let text): text
        case .null, .object, .array([]): "none"
        case .array(let items): enumeration(items.map(\.plainText))
        }
    }
}
