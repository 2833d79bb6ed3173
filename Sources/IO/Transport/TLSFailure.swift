// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The TLS errors for which an operator has a remedy. NIOSSL shows the reason of an error only as text.
package enum TLSFailure {
    case ownCertificateRefused
    case otherCertificateInvalid
    case otherSideIsPlain

    package init?(_ error: any Error) {
        let text = "\(error)"
        if text.contains("ALERT"), text.contains("CERTIFICATE") || text.contains("UNKNOWN_CA") {
            self = .ownCertificateRefused
        } else if text.contains("CERTIFICATE_VERIFY_FAILED") {
            self = .otherCertificateInvalid
        } else if text.contains("WRONG_VERSION_NUMBER") || text.contains("HTTP_REQUEST") {
            self = .otherSideIsPlain
        } else {
            return nil
        }
    }
}
