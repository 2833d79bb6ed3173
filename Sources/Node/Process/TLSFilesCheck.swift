// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Transport

/// Checks whether TLS files fit together, for `prodha validate`.
public enum TLSFilesCheck {
    /// Returns what is wrong with these files, or nil.
    public static func check(certificate: String, key: String, root: String?, use: TLSUse) -> String? {
        do {
            let identity = try TLSIdentity(certificate, key: key, authority: root, verification: .none)
            return problem(with: identity.certificate, in: certificate, use)
        } catch TransportError.tlsFiles(let reason) {
            return reason
        } catch {
            return "\(error)"
        }
    }

    /// Why other programs will reject the certificate.
    private static func problem(with certificate: OwnCertificate, in file: String, _ use: TLSUse) -> String? {
        let remedy = "make one with extendedKeyUsage=serverAuth,clientAuth, or without extendedKeyUsage"
        if use.contains(.dialling), !certificate.isForClients {
            return "\(file) is for servers only, and this peer also dials others, which refuse it: \(remedy)"
        }
        if use.contains(.accepting), !certificate.isForServers {
            return "\(file) is for clients only, and others dial this peer, which refuse it: \(remedy)"
        }
        return nil
    }
}
