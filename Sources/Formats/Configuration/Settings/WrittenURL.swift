// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Vocabulary

/// The parts of a URL in a file, with the escapes that its author has written.
struct WrittenURL {
    let user: String?
    let password: String?
    let path: String
    private let host: String
    private let port: String?

    /// Nil if the text is no URL.
    init?(_ text: String) {
        guard let url: URLComponents = URLComponents(string: text) else { return nil }
        /// If a part has a character that a URL forbids, the library escapes the whole part, even its `%`. So the password
        /// `a%40b^` would not become `a@b^`.
        func written(_ escaped: String?, _ plain: String?) -> String? { text.contains(escaped ?? "") ? escaped : plain }
        user = written(url.percentEncodedUser, url.user)
        password = written(url.percentEncodedPassword, url.password)
        path = written(url.percentEncodedPath, url.path) ?? ""
        host = written(url.encodedHost, url.host) ?? ""
        // A colon without a number is a mistake, and not the usual port. So is a number that no integer holds.
        let digits: Substring? = url.rangeOfPort.flatMap { url.string?[$0] }
        port = digits.map(String.init) ?? (text.hasSuffix(":" + path) ? "" : nil)
    }

    func endpoint(orPort usual: Int) throws(Malformed) -> HostPort {
        try HostPort(parsing: "\(host):\(port ?? String(usual))")
    }
}
