// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Crypto
import Vocabulary

/// The files of a support archive, and a list of what is missing. It contains no secrets.
public struct SupportBundle: Sendable {
    /// A file of the archive, or the record of a missing one.
    public struct Item: Hashable, Sendable {
        /// The path within the archive's folder.
        public var name: String
        public var what: String
        /// Nil if the file is left out.
        public var bytes: [UInt8]?
        /// What is missing, and why. Nil if the file is complete.
        public var missing: String?

        var sha256: String? { bytes.map { Hex.encode(Array(SHA256.hash(data: $0))) } }
    }

    /// Size limits in bytes.
    public struct Limits: Hashable, Sendable {
        /// For one file.
        public var part: Int
        /// For all files, before compression.
        public var all: Int

        public static let usual = Limits(part: 8 << 20, all: 64 << 20)
    }

    public static let manifestName = "MANIFEST"

    /// The folder in the archive that holds everything.
    public let folder: String
    public let made: UTCInstant
    public let toolVersion: String
    public private(set) var items: [Item] = []
    private let scrubber: Scrubber
    private let limits: Limits
    private var bytes = 0

    public init(
        region: String?, made: UTCInstant, toolVersion: String, scrubber: Scrubber = Scrubber(),
        limits: Limits = .usual
    ) {
        // 2026-11-29T10:58:27.123Z
        let time = made.description.prefix(19).filter { $0 != "-" && $0 != ":" }
        // Paths in a tar archive are limited.
        folder = "prodha-bundle-\(Self.fileName(region ?? "group").prefix(32))-\(time)Z"
        self.made = made
        self.toolVersion = toolVersion
        self.scrubber = scrubber
        self.limits = limits
    }

    /// A safe file name for a region's name, which a peer reports.
    static func fileName(_ text: String) -> String {
        let name = text.unicodeScalars.prefix(63).map { scalar -> Character in
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".": Character(scalar)
            default: "_"
            }
        }
        return name.first.map { ["-", "."].contains($0) } ?? true ? "_" + name.dropFirst() : String(name)
    }

    // MARK: - Filling. Everything passes through the scrubber.

    mutating func add(_ name: String, _ what: String, text: String) {
        let lines = scrubber.scrubbed(text).split(separator: "\n", omittingEmptySubsequences: false)
        store(name, what, lines.map { printable(String($0), limit: .max) }.joined(separator: "\n"))
    }

    mutating func add(_ name: String, _ what: String, document: Tree) {
        store(name, what, document.scrubbed(scrubber).json() + "\n")
    }

    /// Adds a file with one document on each line.
    /// - Parameter missing: why the list is incomplete.
    mutating func add(_ name: String, _ what: String, documents: [some Document], missing: String? = nil) {
        add(name, what, clean: documents.map { $0.scrubbedJSON(scrubber) }, missing: missing)
    }

    /// Adds the lines of a log.
    mutating func add(_ name: String, _ what: String, lines: [String]) {
        // Scrub the lines together, because a private key spans several.
        let lines = scrubber.scrubbed(lines.joined(separator: "\n")).split(separator: "\n")
        add(name, what, clean: lines.map { printable(String($0), limit: .max) }, missing: nil)
    }

    /// Adds as many of the newest lines as there is room for, oldest first.
    private mutating func add(_ name: String, _ what: String, clean lines: [String], missing: String?) {
        let room = min(limits.part, limits.all - bytes)
        var size = 0
        let kept = lines.reversed().prefix { line in
            size += line.utf8.count + 1
            return size <= room
        }.count
        let cut = kept < lines.count ? "\(lines.count - kept) older lines are cut off" : nil
        let missing = [missing, cut].compactMap { $0 }
        store(
            name, what, lines.suffix(kept).joinedLines, missing: missing.isEmpty ? nil : missing.joined(separator: "; ")
        )
    }

    mutating func leaveOut(_ name: String, _ what: String, because why: String) {
        store(name, what, nil, missing: why)
    }

    private mutating func store(_ name: String, _ what: String, _ text: String?, missing: String? = nil) {
        var item = Item(name: name, what: what, missing: missing.map { scrubber.scrubbed($0) })
        // Two regions may have the same file name.
        let taken = Set(items.map(\.name))
        var number = 2
        while taken.contains(item.name) || item.name == Self.manifestName {
            item.name = "\(item.name).\(number)"
            number += 1
        }
        let size = text?.utf8.count ?? 0
        if size > limits.part {
            item.missing = "it has \(size) bytes, the limit is \(limits.part)"
        } else if bytes + size > limits.all {
            item.missing = "the bundle is limited to \(limits.all) bytes"
        } else {
            item.bytes = text.map { Array($0.utf8) }
            bytes += size
        }
        items.append(item)
    }

    // MARK: - Contents

    public var files: [Item] { items.filter { $0.bytes != nil } }
    public var gaps: [Item] { items.filter { $0.missing != nil } }

    /// 2 if something is missing.
    public var exitCode: Int32 { (gaps.isEmpty ? OutcomeKind.done : .degraded).exitCode }

    /// The list of all other files, which `sha256sum --check` can read.
    public var manifest: String {
        var lines = [
            "# prodha bundle, made \(made) by prodha \(toolVersion)",
            "# to check it: sha256sum --check \(Self.manifestName)",
        ]
        for item in files {
            let note = item.missing.map { "; " + printable($0, limit: 400) } ?? ""
            lines.append("# \(printable(item.what)), \(item.bytes?.count ?? 0) bytes\(note)")
            lines.append("\(item.sha256 ?? "")  \(item.name)")
        }
        let left = gaps.filter { $0.bytes == nil }
        lines.append(left.isEmpty ? "# nothing was left out" : "# left out:")
        lines += left.map { "# \($0.name): \(printable($0.what)): \(printable($0.missing ?? "", limit: 400))" }
        return lines.printedLines
    }

    // MARK: - The archive

    /// The manifest is the first file in the archive.
    public func write(to path: String) throws(CommandError) {
        let list = Item(name: Self.manifestName, what: "", bytes: Array(manifest.utf8))
        let entries = ([list] + files).map {
            Tar.Entry(name: "\(folder)/\($0.name)", bytes: $0.bytes ?? [], access: .unpacker)
        }
        try NewFile.write(path, gzipping: Tar.archive(entries, modified: made.unixMilliseconds / 1000))
    }
}

extension Report<SupportBundle> {
    /// - Parameter path: where the archive is.
    public func text(_ bundle: SupportBundle, path: String) -> String {
        let rows: [TSVRow] = bundle.items.map { [$0.name, $0.bytes?.count, $0.sha256, $0.what, $0.missing] }
        return format.text(
            table: table(bundle, path), document: document(bundle, path),
            tsv: tsvTable(["name", "size", "sha256", "what", "missing"], rows))
    }

    private func table(_ bundle: SupportBundle, _ path: String) -> String {
        let listing = Listing(
            titles: ["size", "file", "what"], numbers: [0],
            rows: bundle.files.map { [String($0.bytes?.count ?? 0), $0.name, printable($0.what)] }, width: width)
        var lines = listing.lines(style)
        for gap in bundle.gaps { lines += warningLines("\(gap.name): \(printable(gap.missing ?? "", limit: 400))") }
        // The path stays on one line, to be copied.
        lines.append(style.bold("\(printable(path, limit: 4096)): \(counted(bundle.files.count, "file"))"))
        return lines.printedLines
    }

    private func document(_ bundle: SupportBundle, _ path: String) -> Tree {
        let items: [Tree] = bundle.items.map {
            ["name": $0.name, "what": $0.what, "size": $0.bytes?.count, "sha256": $0.sha256, "missing": $0.missing]
        }
        return [
            "schema_version": 1, "file": path, "folder": bundle.folder, "made": bundle.made,
            "complete": bundle.gaps.isEmpty, "items": items,
        ]
    }
}
