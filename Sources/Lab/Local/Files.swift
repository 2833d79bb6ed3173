// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import POSIX

// File system helpers for running local processes.

/// The path of this executable, or /proc/self/exe if the file has been replaced or removed since the start.
var ownProgram: String {
    let path = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
    return access(path, X_OK) == 0 ? path : "/proc/self/exe"
}

/// Resolves a path, or a name in PATH, to an executable file.
func programFile(_ name: String, environment: [String: String]) -> String? {
    func isProgram(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && access(path, X_OK) == 0
    }
    if name.contains("/") { return isProgram(name) ? name : nil }
    return (environment["PATH"] ?? "").split(separator: ":").lazy.map { "\($0)/\(name)" }.first(where: isProgram)
}

/// Makes a new directory `prodha-NAME-...`.
/// - Parameter place: the parent directory; nil means $TMPDIR or /tmp.
func temporaryDirectory(
    _ name: String, in place: String? = nil, environment: [String: String]
) throws(LabError) -> String {
    let place = place ?? environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
    var template = Array("\(place)/prodha-\(name)-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
        throw LabError("cannot make a directory in \(place): \(errorText()); give another --directory")
    }
    return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
}

func writeFile(_ text: String, to path: String, mode: mode_t = 0o644) throws(LabError) {
    unlink(path)
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
    defer { if descriptor >= 0 { close(descriptor) } }
    guard descriptor >= 0, write(descriptor, text, text.utf8.count) == text.utf8.count else {
        throw LabError("cannot write \(path): \(errorText())")
    }
}

/// Returns an empty string if the file cannot be read.
func readFile(_ path: String) -> String {
    String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
}

/// The last lines of a log.
func lastLines(of file: String, _ count: Int = 12) -> [String] {
    let bytes = FileManager.default.contents(atPath: file) ?? Data()
    return String(decoding: bytes.suffix(8192), as: UTF8.self).split(separator: "\n").suffix(count).map(String.init)
}

/// A log that a process writes, read line by line as it grows.
struct GrowingFile: Sendable {
    /// Longer lines are cut.
    static let maxLineBytes = 1000
    /// The most bytes that one call reads.
    private static let maxBytes = 256 << 10

    private let path: String
    private var offset: off_t
    private var rest: [UInt8] = []

    /// Reading starts at the current end of the file.
    init(_ path: String) {
        self.path = path
        var status = stat()
        offset = stat(path, &status) == 0 ? status.st_size : 0
    }

    /// The lines that have been completed since the last call.
    mutating func takeLines() -> [String] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        var buffer = [UInt8](repeating: 0, count: Self.maxBytes)
        let count = max(0, pread(file, &buffer, buffer.count, offset))
        offset += off_t(count)
        let parts = (rest + buffer.prefix(count)).split(separator: 10, omittingEmptySubsequences: false)
        rest = Array((parts.last ?? []).prefix(Self.maxLineBytes))
        return parts.dropLast().map { String(decoding: $0.prefix(Self.maxLineBytes), as: UTF8.self) }
    }
}
