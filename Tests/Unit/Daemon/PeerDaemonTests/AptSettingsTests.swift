// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import PeerDaemon

@Suite struct AptSettingsTests {
    private static let on = #"Unattended-Upgrade::Automatic-Reboot "true";"#

    private func reboot(_ texts: String...) -> String? {
        var settings = AptSettings(reading: [])
        for (index, text) in texts.enumerated() { settings.add(text, of: "file \(index)") }
        return settings.automaticReboot
    }

    @Test(arguments: [
        on, #"unattended-upgrade { Origins { "a"; }; Automatic-Reboot yes; };"#, #"Proxy "http://a/*"; /* " */ \#(on)"#,
    ])
    func everyFormOfTheSettingIsFound(text: String) { #expect(reboot("", text) == "file 1") }

    @Test(arguments: [
        "//\(on)", "# \(on)", "/*\n\(on)", "Other { \(on) };", "}} \"",
        on.replacing("Reboot", with: "Reboot-WithUsers"),
    ])
    func commentsAndOtherSettingsDoNotCount(text: String) { #expect(reboot(text) == nil) }

    @Test func aLaterFileOverridesAndABackupIsNotRead() {
        #expect(reboot(Self.on, Self.on.replacing("true", with: "false")) == nil)
        #expect(reboot(Self.on, #"APT::Periodic::Unattended-Upgrade "0";"#) == nil)
        #expect(["50a", "50a.conf", "50a.dpkg-old", "50a~"].filter(AptSettings.isRead) == ["50a", "50a.conf"])
    }
}
