// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Foundation
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

@Suite struct NodeosContainerTests {
    private static let anonymous = String(repeating: "a", count: 64)
    private let mounts = ContainerMounts(
        table: """
            1 0 0:50 / / rw - overlay overlay rw
            2 1 8:1 /srv/my\\040node /data rw - ext4 /dev/sda1 rw
            3 2 8:2 /wax /data/blocks rw - ext4 /dev/sda2 rw
            4 1 8:1 /srv/config.ini//deleted /config/config.ini rw - ext4 /dev/sda1 rw
            5 1 0:60 / /ram rw - tmpfs tmpfs rw
            6 1 8:1 /var/lib/docker/volumes/\(Self.anonymous)/_data /history rw - ext4 /dev/sda1 rw
            """,
        ofMachine: """
            1 0 8:1 / / rw - ext4 /dev/sda1 rw
            2 1 8:2 / /mnt/disk rw - ext4 /dev/sda2 rw
            3 1 0:50 / /var/lib/docker/overlay2/x/merged rw - overlay overlay rw
            """
    ) { _, _ in true }

    private var container: NodeosContainer { .init(mounts: mounts, configFolder: "/config", dataFolder: "/data") }

    @Test func onlyAMountLeadsFromAContainersPathToTheMachines() {
        let paths = ["/data/state", "/data/blocks/a", "/config/config.ini", "/blocks", "/ram/state", "/database"]
        #expect(
            paths.map(mounts.pathOnMachine) == [
                "/srv/my node/state", "/mnt/disk/wax/a", "/srv/config.ini", nil, nil, nil,
            ])
    }

    @Test func aRestoreGetsEachFolderAsTheMachineHasIt() throws {
        let options = try container.foldersOnMachine(file: "snapshots-dir = /snapshots", except: [])
        #expect(
            options.map { "\($0.name)=\($0.value)" } == [
                "blocks-dir=/mnt/disk/wax", #"protocol-features-dir="/srv/my node/protocol_features""#,
                "snapshots-dir=snapshots", #"state-dir="/srv/my node/state""#,
            ])
    }

    @Test(arguments: ["blocks-dir", "state-dir", "blocks-archive-dir"])
    func aFolderThatIsNotOnTheMachineRefusesARestoreUnlessItIsNamed(name: String) throws {
        for container in [container, NodeosContainer()] {
            let error = #expect(throws: CommandError.self) {
                try container.foldersOnMachine(file: "\(name) = /ram/x", except: [])
            }
            #expect(error?.exitCode == 3 && error?.description.contains("--\(name)") == true)
            #expect(
                try !container.foldersOnMachine(file: "\(name) = /ram/x", except: [name]).contains { $0.name == name })
        }
    }

    @Test(
        arguments: [
            ("snapshots-dir = /snapshots", nil), ("blocks-dir = /blocks", "/blocks"),
            ("plugin = eosio::state_history_plugin\nstate-history-dir = /history", "/history"),
            ("signature-provider = PUB_BLS_a=KEY:PVT_BLS_a\nfinalizers-dir = ../votes", "/votes"),
        ] as [(String, String?)])
    func aNewContainerWouldLoseWhatIsNotMountedByName(file: String, lost: String?) {
        #expect(container.unmountedFolder(file: file) == lost)
    }

    @Test(arguments: [
        ("config.ini", false, true), ("config.ini.~1~", false, true), ("config.ini~", false, true),
        ("config.ini.bak", true, true), ("config.ini.wax", false, false), ("other.ini", true, false),
    ])
    func aReplacedFileIsStillThatOfItsNodeosButAnotherChainsIsNot(source: String, hasSecret: Bool, isOwn: Bool) {
        let texts = ["a", hasSecret ? "a" : "b"].map {
            "signature-provider = \(publicKey)=KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest/\($0)"
        }
        #expect(NodeosProcess.isFormerVersion("/srv/\(source)", of: "/srv/config.ini", texts: texts) == isOwn)
    }

    @Test func thePeerWatchesTheMachinesFoldersAndNoneOfTheContainer() throws {
        let outcome = try Outcome("blocks-dir = /blocks\nsnapshots-dir = /snapshots\n") {
            $0.starts = [.inContainer(mounting: ["/data": "/srv/d", "/blocks": "/mnt/b"])]
        }
        #expect(outcome.machines[0].prodha.nodeos.dataDirectories == ["/srv/d", "/mnt/b"])
    }

    @Test func aStoredContainerWithoutItsScriptNeedsTheOperatorsCommand() throws {
        let record = """
            {"nodeos": {"configFile": "/srv/config.ini", "isAssumed": false,
                "manager": {"container": {"engine": "docker", "name": "bp"}}}}
            """
        let service = try JSONDecoder().decode(ServiceRecord.self, from: Data(record.utf8)).nodeos
        #expect(refusal { try NodeosCommands(service, stop: nil, restart: nil) }.contains("give --restart"))
    }
}
