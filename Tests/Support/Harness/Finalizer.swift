// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

/// A key that a Spring nodeos votes with. These were made for tests alone.
public struct Finalizer: Sendable {
    /// `PUB_BLS_...` and `PVT_BLS_...`.
    public let publicKey: String
    public let privateKey: String

    /// For `--signature-provider`.
    var provider: String { "\(publicKey)=KEY:\(privateKey)" }

    /// The packed public key: the 96 bytes that precede the checksum in its text form.
    public var packed: [UInt8] {
        let base64 = publicKey.dropFirst("PUB_BLS_".count).replacing("-", with: "+").replacing("_", with: "/")
        return Array(Data(base64Encoded: String(base64) + "==")?.prefix(96) ?? Data())
    }

    public static let all = [
        Finalizer(
            publicKey:
                "PUB_BLS_TcNDfTRq6oXJn3vFlwBLSKGpVuvIXGIUbcVW6T1SZhVc0xHrLjCtt9IxCyK4PpEH8rOoSuE1"
                + "w88T7sFrRlCI9848zawznck8OpBuvKacLhtwm7g_QgGff-_T2VJxbR4RVfITGw",
            privateKey: "PVT_BLS_5iCrOA1HTXSq0iRAJRBC9qA-cViZP-nijDSE4UbrsBUPQN6p"),
        Finalizer(
            publicKey:
                "PUB_BLS_uk63M9TTDF4djE14zR6ejbSI2nXZb0ud62Pce5tlbe91DjeWgHoseCAr7E2a0e0WPMvKbMVs"
                + "DZUzYvSFULl0F01MZAmlWsqM7KLMVvhOSbhMvYrzLx2yG3TrqH6538IFD-1dOg",
            privateKey: "PVT_BLS_a9KfSVq3KqZKkvBsWBDQuLT-AjZ43fO5bbOSPUwFSTjATAvZ"),
        Finalizer(
            publicKey:
                "PUB_BLS_dkZs6PvG-UpIikItpjVuexI5bQ6u9eGYoIWhrE-PxpQH98xePAJkfbJMMxqjAysLw_zIBQQh"
                + "D8v_S5qpUA0Kh-Mp081shUnlm_lXQPUBMWGSFCG-_AOpKunTjs4ifnYYzpAX6Q",
            privateKey: "PVT_BLS_UZe8QD_ra8qfnDk3SQ5HzO3By4ivvUDuPxCJVjJgsBaBLpwJ"),
        Finalizer(
            publicKey:
                "PUB_BLS_N3gyrn6hCGOrAaQ-exD4elz1Tg-NchlENutSia5PGrtmMNXC4WMsdPCvvgmz7-MCmxvs8uIZ"
                + "jtM4qAqLcQvsCmCjtFITyTbwRLG6JksvNfC4BfkY0FULQQnWw4RrEbAL4Wwrxg",
            privateKey: "PVT_BLS_9jWxUKPDDTrwDL5ZrI1ddgqgu96EW__y5XTQiyB_9lDeaLT_"),
        Finalizer(
            publicKey:
                "PUB_BLS_gjNllqGJ8MI_MDD358xVKfERq5vRcY5_CJ-sMJ_87EleVJ2_yfgE_m3l9k_hFU8SsjSyFdNt"
                + "g5K_PMvAOnVVNsp-YyV-7XqV0DygtnsG1o1ojKZMJ_y5YtHivSAevKoHMfJL1Q",
            privateKey: "PVT_BLS_8Dvunr3CDNkBL6w5AWD4Hzd6RrrLglHWuZHJchH7PUVaXFFr"),
        Finalizer(
            publicKey:
                "PUB_BLS_YDSLYfvtd_msKVJZol6BBQfbZLBljAyY3yay-xLFs3syIm0senJi0Wrv31AgtgAIXcsgntE4"
                + "tzhzHt7P-3j20YeGYKDSXIrrc-1ddWWMRu6wg4qzEhWOCUyYFsgK0d4WAzcx5Q",
            privateKey: "PVT_BLS_hd0nYCiAKHVyvVkDhkePnAUBfbM0x1ceyb2r9g3-EQ2UOq3X"),
    ]
}
