// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOSSL
import Vocabulary

/// Makes the TLS handlers of all https calls.
///
/// NIOSSL matches no host name with an underscore, which Docker Compose and Swarm give to containers. For such a
/// host NIOSSL verifies only the chain, and the name is compared here, before any request is sent.
public final class TLSDialer: Sendable {
    private let configuration: TLSConfiguration
    private let context: NIOSSLContext
    /// Made at its first use, because it loads the authorities a second time.
    private let contextWithoutNames = NIOLockedValueBox<NIOSSLContext?>(nil)

    public init(_ configuration: TLSConfiguration) throws {
        self.configuration = configuration
        context = try NIOSSLContext(configuration: configuration)
    }

    public func handler(for url: ServiceURL) throws -> NIOSSLClientHandler {
        // Without a server name, the certificate must contain the IP address.
        guard let name = url.serverName, name.contains("_") else {
            return try NIOSSLClientHandler(context: context, serverHostname: url.serverName)
        }
        let context = try contextWithoutNames.withLockedValue { cached in
            var configuration = configuration
            configuration.certificateVerification = .noHostnameVerification
            let context = try cached ?? NIOSSLContext(configuration: configuration)
            cached = context
            return context
        }
        return try ._makeSSLClientHandler(context: context, serverHostname: name) { certificate, channel in
            channel.eventLoop.makeCompletedFuture {
                guard Self.isValid(certificate, for: name, at: channel.remoteAddress) else {
                    throw NIOSSLExtraError.failedToValidateHostname
                }
            }
        }
    }

    /// The rules of NIOSSL for other names: an alternative name fits the host or its address, and the common name
    /// counts only in a certificate without alternative names.
    public static func isValid(_ certificate: NIOSSLCertificate, for host: String, at address: SocketAddress?)
        -> Bool
    {
        let alternatives = certificate._subjectAlternativeNames()
        if alternatives.isEmpty {
            return certificate.subjectName.last { $0.type == .commonName }.map { matches($0.value, host: host) }
                ?? false
        }
        return alternatives.contains { name in
            let bytes = Array(name.contents)
            if name.nameType == .dnsName { return matches(String(decoding: bytes, as: UTF8.self), host: host) }
            guard name.nameType == .ipAddress, let dialled = address?.ipAddress else { return false }
            return (try? SocketAddress(packedIPAddress: ByteBuffer(bytes: bytes), port: 0))?.ipAddress == dialled
        }
    }

    /// A `*` stands for exactly the first label (RFC 9525, 6.3).
    static func matches(_ pattern: String, host: String) -> Bool {
        func labels(_ name: String) -> [Substring] {
            (name.hasSuffix(".") ? name.dropLast() : name[...]).lowercased()
                .split(separator: ".", omittingEmptySubsequences: false)
        }
        guard pattern.utf8.allSatisfy({ $0 < 0x80 }) else { return false }
        let (wanted, given) = (labels(pattern), labels(host))
        let isWildcard = wanted.count > 1 && wanted.first == "*"
        return wanted == given || isWildcard && wanted.dropFirst() == given.dropFirst()
    }
}
