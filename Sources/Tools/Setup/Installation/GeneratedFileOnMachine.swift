// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc

extension GeneratedFile {
    var text: String { String(decoding: recordJSON(self), as: UTF8.self) }

    /// Empty if the machine has none.
    init(beside file: String) throws(CommandError) {
        let path: String = Self.path(beside: file)
        let bytes: [UInt8] = Array((access(path, F_OK) == 0 ? try InputFile(reading: path).text : "{}").utf8)
        guard let generated = Self(bytes: bytes) else { throw .badConfiguration("\(path) is damaged") }
        self = generated
    }

    /// Makes an empty one if there is none, for `NewFile.edit`. Whoever may read the peer's file must be able to read it.
    static func prepare(beside file: String) throws(CommandError) {
        var model: stat = stat()
        guard stat(file, &model) == 0 else { throw .cannotWrite(file, number: errno) }
        guard access(path(beside: file), F_OK) != 0 else { return }
        try NewFile.write(path(beside: file), Array(Self().text.utf8), like: model)
    }
}
