// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import POSIX

/// The files through which a peer asks root for a `RootRequest`, and root answers.
///
/// The request lies in the peer's folder, where `prodha-request@.path` waits for it. The answers lie in a folder of root's,
/// so root writes nothing where the peer could have put a link, and they outlast a restart of the peer.
public struct RootRequestFiles: Sendable {
    /// By this variable, the peer's unit names its instance, and promises that the path unit runs.
    public static let variable: String = "PRODHA_REQUESTS"
    private static let longestAnswer: Int = 1 << 20

    public let instance: String
    public let requestFolder: String
    private let answerFolder: String

    /// - Parameter instance: that of the peer's unit.
    public init(instance: String, requestFolder: String = "/run/prodha", answerFolder: String = "/run/prodha-answers") {
        (self.instance, self.requestFolder, self.answerFolder) = (instance, requestFolder, answerFolder)
    }

    public var requestPath: String { "\(requestFolder)/request-\(instance)" }
    private var answerPath: String { "\(answerFolder)/\(instance).json" }
    private var previousPath: String { "\(answerFolder)/\(instance).previous.json" }
    /// Root holds its lock while it works.
    private var lockPath: String { "\(answerFolder)/\(instance).lock" }

    /// Nil unless the file is a regular one, with exactly a request, and no older than that.
    private func request(within seconds: Int) -> RootRequest? {
        var status: stat = stat()
        guard let file = try? OpenFile(requestPath, flags: O_RDONLY | O_NOFOLLOW | O_NOCTTY),
            fstat(file.descriptor, &status) == 0, case let now = time(nil),
            (now - seconds...now + seconds).contains(status.st_mtim.tv_sec)
        else { return nil }
        return RootRequest(line: String(decoding: file.bytes(at: 0, count: RootRequest.longestLine), as: UTF8.self))
    }

    private var answers: [RootAnswer] {
        let found: [RootAnswer] = [answerPath, previousPath].compactMap { path in
            try? RootAnswer(json: OpenFile(reading: path).bytes(at: 0, count: Self.longestAnswer))
        }
        // Root may have renamed the file between the two readings.
        return found.count == 2 && found[0].request == found[1].request ? [found[1]] : found
    }

    // MARK: - The peer

    /// Root writes its first answer before it deletes the request, so a request that it takes is always seen as one of the
    /// two. Likewise it takes the lock before the first answer, and releases it after the last.
    public func read() -> MachineDocument {
        let pending: RootRequest? = request(within: RootRequest.answerTimeout)
        let wasLocked: Bool = isLocked(lockPath)
        var found: [RootAnswer] = answers
        let isAlive: Bool = wasLocked || isLocked(lockPath) || answers != found
        for index in found.indices where index > 0 || !isAlive { found[index].running = false }
        let isTaken: Bool = found.contains { $0.request == pending?.line }
        return MachineDocument(pending: isTaken ? nil : pending?.line, answers: found)
    }

    /// Writes the request, unless root is busy or has had this one. Only one thread may call this.
    /// - Returns: the state before, and whether the request was written.
    public func submit(_ request: RootRequest) throws(ChainFileError) -> (before: MachineDocument, isWritten: Bool) {
        let before: MachineDocument = read()
        guard before.active == nil, before.answer(to: request) == nil else { return (before, false) }
        do {
            try AtomicFile(requestPath, mode: 0o640, isDurable: false).write(Array(request.line.utf8))
        } catch {
            throw ChainFileError("cannot write \(requestPath): \(error.cause)")
        }
        return (before, true)
    }

    // MARK: - Root

    /// Root's hold on a request. The request counts as running for as long as this exists.
    public struct Claim: Sendable {
        public let request: RootRequest
        /// The answer before this one.
        public let previous: RootAnswer?
        /// The owner of the request's folder, which systemd gives to the peer's user. The peer cannot choose it.
        public let peer: (user: uid_t, group: gid_t)
        fileprivate let lock: OpenFile
        fileprivate let path: String

        public func write(_ answer: RootAnswer) throws(ChainFileError) {
            do {
                try AtomicFile(path, isDurable: false).write { descriptor throws(SystemError) in
                    share(descriptor, with: peer.group)
                    try writeAll(answer.json(), to: descriptor)
                }
            } catch {
                throw ChainFileError("cannot write \(path): \(error.cause)")
            }
        }
    }

    /// Deletes the file in any case, because the path unit starts root again for as long as it exists.
    /// - Returns: nil if the file has no valid and recent request.
    public func take() throws(ChainFileError) -> Claim? {
        defer { remove(requestPath) }
        var folder: stat = stat()
        guard lstat(requestFolder, &folder) == 0, let request = request(within: RootRequest.lifetime) else {
            return nil
        }
        if mkdir(answerFolder, 0o755) == 0 { chmod(answerFolder, 0o755) }
        let lock: OpenFile = try OpenFile(lockPath, flags: O_RDWR | O_CREAT)
        share(lock.descriptor, with: folder.st_gid)
        guard lockFile(lock.descriptor) else { throw .cannot("lock", lockPath) }
        let claim: Claim = Claim(
            request: request, previous: answers.first, peer: (folder.st_uid, folder.st_gid), lock: lock,
            path: answerPath)
        rename(answerPath, previousPath)
        try claim.write(RootAnswer(to: request))
        return claim
    }
}

/// Lets the group read the file, whatever the umask is.
private func share(_ descriptor: Int32, with group: gid_t) {
    _ = fchown(descriptor, geteuid(), group)
    fchmod(descriptor, 0o640)
}
