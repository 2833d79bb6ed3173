// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import Glibc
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
    do {
        try AtomicFile(path, mode: mode).write(Array(text.utf8))
    } catch {
        throw LabError("cannot write \(path): \(error.cause)")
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
