// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ScratchFiles
import Testing

@testable import Setup

@Suite struct StartScriptTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func read(_ script: String, arguments: String? = nil) throws(SetupNote) -> NodeosStart {
        try NodeosStart(script: InputFile(name: "\(scratch.path)/start.sh", text: script), arguments: arguments)
    }

    private func moved(_ start: NodeosStart) -> [String]? { start.commandLine?.moved.map { "\($0.name)=\($0.value)" } }

    @Test(arguments: [
        "PORT=9010\nHERE=$(pwd)\n$HERE/bin/nodeos \\\n  --p2p-listen-endpoint 0.0.0.0:$PORT \\\n  --data-dir $HERE\"/d\" -p 'bp' \"$@\" >> log 2>&1 & echo $! > pid",
        "# nodeos --p2p-peer-address a:1\nexport ARGS=\"--p2p-listen-endpoint=0.0.0.0:9010 -pbp\"\nkillall nodeos\nexec nodeos ${ARGS}",
        "[Service]\nEnvironment=\"NAME=bp\"\nExecStart=/usr/bin/nodeos --p2p-listen-endpoint 0.0.0.0:9010 \\\n --producer-name ${NAME}\nUser=eos",
        "D=\"$( cd \"$( dirname \"$0\" )\" && pwd )\"\nnodeos -d \"$D\" --p2p-listen-endpoint 0.0.0.0:9010 -p bp",
        "A='--p2p-listen-endpoint 0.0.0.0:9010 -p bp'\nif [ -d data ]; then nodeos $A; else nodeos --genesis-json g.json $A; fi",
        "[Service]\n ExecStart = -/usr/bin/nodeos \\\n# --p2p-peer-address a:1 \\\n --p2p-listen-endpoint 0.0.0.0:9010 \\\n  ; why\n -p ${N}\nEnvironment=N=bp",
        "ExecStart=/bin/nodeos -p old\nExecStart=\nExecStart=/bin/nodeos -d /a;b/%i --p2p-listen-endpoint 0.0.0.0:9010 -p bp",
        "docker run --name nodeos --net=host -v /a:/nodeos -d img nodeos --p2p-listen-endpoint 0.0.0.0:9010 -p bp",
        "sudo -u nodeos -H nodeos -d /var/nodeos --p2p-listen-endpoint 0.0.0.0:9010 -p bp",
        "[ -d d ] || X=1\nP=9010\nmain() {\n N=bp\n if true; then nodeos --p2p-listen-endpoint 0.0.0.0:$P -p $N; fi\n}\nmain",
    ])
    func theOptionsOfAStartScriptAreFound(_ script: String) throws {
        for text in [script, "\u{FEFF}" + script.replacing("\n", with: "\r\n")] {
            #expect(try moved(read(text)) == ["p2p-listen-endpoint=0.0.0.0:9010", "producer-name=bp"])
        }
    }

    @Test(arguments: [
        "if [ -f s ]; then S=\"--snapshot $(ls -t s | head -1)\"; fi\nnodeos -p bp $S",
        "X=\"\"\nnodeos $X -p bp ${X:-} $1",
        "A=\"--data-dir $D\"\nA=\"$A -p b\"\nA+=p\nnodeos $A",
        "A=(\n -p bp # who\n -d \"$D/a b\"\n)\n[ -f x ] && A+=(--replay-blockchain)\nnodeos \"${A[@]}\"",
        "nodeos -p bp --chain-threads $(nproc) --p2p-keepalive-interval-ms=$K --agent-name \"$(hostname)\"",
        "if a; then A='-p bp --chain-threads 2'; else A='-p bp --chain-threads 4'; fi\nnodeos $A",
        "case $1 in\n a|b) P=bp ;;\n *) echo usage; exit 1 ;;\nesac\nnodeos -p $P",
        "nodeos --version\npkill nodeos -9\nnodeos-5.0 -p bp &> log",
        "run() {\n local P=$1\n nodeos -p $P$Q\n}\nQ=p\nrun b",
        "cat <<EOF\nit's nodeos -p x\nEOF\n$(which nodeos) -p bp",
        "su - nodeos -c \"nodeos -p bp -d $D\"", "tmux new -d -s nodeos 'nodeos -p bp'", "$BIN -p bp --data-dir d",
        "S=$(ls)\nnodeos -p bp ${S:+--snapshot \"$S\"}", "nodeos \\\n `# -p old` \\\n -p bp",
        "A='-p bp'\neval nodeos $A",
        "ExecStart=/bin/sh -c 'exec nodeos -p bp >> log 2>&1'", "start-stop-daemon -S -x /usr/bin/nodeos -b -- -p bp",
        "docker run -dit --network host -p 1:1 img -p bp --data-dir /d",
        "[Container]\nImage=img\nNetwork=host\nExec=nodeos -p bp",
        "unshare -m nodeos -p bp", "docker run -d redis\nnodeos -p bp",
        "PrivateNetwork=no\nExecStart=/bin/nodeos -p bp",
    ])
    func whatDoesNotMatterToTheGatesMayBeUnknown(_ script: String) throws {
        let start = try read(script)
        #expect(moved(start) == ["producer-name=bp"] && start.notes == [])
    }

    @Test(arguments: [
        "echo hello", "nodeos -e ${S:+--p2p-peer-address $S}", "nodeos --p2p-peer-address $SEED", "nodeos -e $MORE",
        "nodeos -p a\nnodeos -p b",
        "P=a\n[ -f x ] && P=b\nnodeos -p $P",
        "nodeos -p a $(cat more)", "if [ -f x ]; then\n X=\"--http-server-address 0.0.0.0:8888\"\nfi\nnodeos -e $X",
        "if a; then P=a; else nodeos -p $P; fi", "[ -f x ] &&\n P=a\nnodeos -p $P", "a || { b; P=a; }\nnodeos -p $P",
        "case $1 in a) P=a;; b) nodeos -p $P;; esac", "function f { P=a; }\nnodeos -p $P", "(P=a)\nnodeos -p $P",
        "while a; do P=a; done\nnodeos -p $P", "P=a\nfor P in b; do nodeos -p $P; done", "P=a\n. ./env\nnodeos -p $P",
        "P=a\nread P\nnodeos -p $P", "ExecStart=/bin/nodeos -p %i",
        "docker run --name nodeos -p 8888:8888 img nodeos -p bp",
        "Environment=P=a\nEnvironmentFile=/etc/p\nExecStart=/bin/nodeos -p ${P}",
        "for p in a b; do A=\"$A --p2p-peer-address $p\"; done\nnodeos -e $A", "ExecStart=/bin/sh -c 'nodeos -p %i'",
        "P=a\nf() { [ -f x ] && return; P=b; }\nf\nnodeos -p $P", "nodeos -p $1", "set -- -p $P\nnodeos \"$@\"",
    ])
    func aScriptThatOnlyAShellCouldUnderstandIsRefused(_ script: String) {
        #expect(throws: SetupNote.self) { try read(script) }
    }

    @Test(arguments: [
        "#!/bin/sh\nnodeos -d 'a\nb' \\\n --p2p-peer-address $SEED",
        "[Service]\nExecStart=/bin/nodeos \\\n# why\n $SEED",
    ])
    func aRefusalShowsThePlaceAndArgumentsMendIt(_ script: String) throws {
        let error = #expect(throws: SetupNote.self) { try read(script) }
        #expect(error?.place.line == 4 && error?.text.contains("$SEED") == true)
        #expect(try moved(read(script, arguments: "-p bp")) == ["producer-name=bp"])
    }

    @Test func theFilesThatAUnitNamesAreRead() throws {
        try scratch.write("defaults", "A=-p bp\n")
        try scratch.write("env", "D=/opt/x\n")
        try scratch.write("run.sh", "#!/bin/sh\n. \"$(dirname \"$0\")/env\"\nexec nodeos --config-dir $D \"$@\"\n")
        let start = try read("User=eos\nEnvironmentFile=-/nonexistent/defaults\nExecStart=/nonexistent/run.sh $A")
        #expect(moved(start) == ["producer-name=bp"] && start.notes.count == 3)
        #expect(start.service.configFile == "/opt/x/config.ini" && start.service.user == "eos")
    }

    @Test(arguments: [
        "$(which docker) run img", "ip netns exec a", "sudo unshare -mn", "nsenter --net=/run/netns/a",
        "nerdctl run img",
        "podman run --net=bridge img",
        "systemd-nspawn -D /m --network-veth", "firejail --net=eth0", "bwrap --unshare-all", "ctr run img id",
        "systemd-run -p PrivateNetwork=yes", "PrivateNetwork=true\nExecStart=",
        "NetworkNamespacePath=/run/netns/a\nExecStart=",
        "ExecStart=-docker run img", "[Container]\nImage=img\nExec=", "services:\n  bp:\n    command:",
        "docker run img\n#",
    ])
    func aNetworkOfItsOwnIsRefused(_ launcher: String) {
        for arguments in [nil, "-p bp"] {
            let error = #expect(throws: SetupNote.self) { try read("\(launcher) nodeos -p bp", arguments: arguments) }
            #expect(error?.text.contains("network of its own") == true)
        }
    }

    @Test(arguments: [
        "$DOCKER run img", "pct exec 101 --", "systemd-run -M box", "docker exec c", "docker compose run c",
        "lxc exec c --", "kubectl exec p --", "docker run --net $N img",
    ])
    func aNetworkThatTheScriptDoesNotShowNeedsConsent(_ launcher: String) throws {
        #expect(try read("\(launcher) nodeos -p bp").notes.map(\.consent) == [.hostNetwork])
        let unattended = try Outcome("plugin = eosio::producer_api_plugin") {
            ($0.scripts, $0.canAsk) = ([InputFile(name: "s", text: "\(launcher) nodeos -e")], false)
        }
        #expect(unattended.consents == [] && unattended.notes("network of its own"))
    }

    @Test(arguments: [
        ("stack", "services:\n  bp:\n    network_mode: host\n    command: >\n      nodeos -e\n      -p other\n"),
        ("stack", "{\n  \"services\": {\"bp\": {\"network_mode\": \"host\", \"command\": \"nodeos -e\"}}}"),
        ("old.yml", "bp:\n  network_mode: host\n  command: nodeos -e\n"),
    ])
    func aComposeFileIsNeverReadAsAScript(name: String, text: String) throws {
        let file = InputFile(name: name, text: text)
        let error = #expect(throws: SetupNote.self) { try NodeosStart(script: file) }
        #expect(error?.text.contains("--nodeos-arguments") == true)
        let start = try NodeosStart(script: file, arguments: "-p bp -d /data", configFile: "/srv/config.ini")
        #expect(moved(start) == ["producer-name=bp"] && start.service.configFile == "/srv/config.ini")
        #expect(start.service.isInContainer && start.service.dataFolder == nil && !start.service.canUseNewFolder)
    }

    @Test func aScriptThatGrowsWithoutEndIsRefused() {
        let doubling = "A=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n" + String(repeating: "A=$A$A\n", count: 60)
        for start in [doubling, "A=a\nf() { f; f; }\nf\n"] {
            #expect(throws: SetupNote.self) { try read(start + "nodeos -p $A") }
        }
    }
}
