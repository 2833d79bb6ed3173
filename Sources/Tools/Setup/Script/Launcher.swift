// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX

/// The programs that stand before nodeos in a command, such as `sudo -u eos` or `docker run IMAGE`.
struct Launcher: Sendable {
    /// Why prodha may not reach nodeos on loopback.
    struct Isolation: Sendable {
        var place: SourcePlace
        var cause: String
        /// Nil if the command does not show whether the network is another one.
        var remedy: String?
    }

    private static let engines = ["docker", "podman", "nerdctl"]
    /// The long options of `docker run` and its relatives that take no value.
    private static let engineFlags: Set = [
        "--detach", "--init", "--interactive", "--no-healthcheck", "--oom-kill-disable", "--privileged",
        "--publish-all",
        "--quiet", "--read-only", "--replace", "--rm", "--sig-proxy", "--tty",
    ]
    /// Programs that make or enter another network with one of these options. A `*` stands for any ending.
    private static let isolatingOptions: [String: [String]] = [
        "apptainer": ["-n", "--net"], "singularity": ["-n", "--net"], "bwrap": ["--unshare-net", "--unshare-all"],
        "firejail": ["--net", "--netns", "--join*"], "ip": ["netns", "net", "vrf"],
        "nsenter": ["-n", "--net", "-a", "--all"],
        "rootlesskit": ["--net"], "systemd-nspawn": ["-n", "--private-network", "--network-*"],
        "unshare": ["-n", "--net"],
    ]
    /// Programs that run a command in a container whose network is set elsewhere.
    private static let opaque: Set = [
        "crun", "docker-compose", "incus", "kubectl", "lxc", "lxc-attach", "lxc-execute", "lxc-start", "machinectl",
        "multipass", "nsjail", "pct", "podman-compose", "runc", "ssh", "vagrant", "vzctl",
    ]
    private static let userOptions: [String: [String]] = [
        "chpst": ["-u"], "daemonize": ["-u"], "doas": ["-u"], "runuser": ["-u", "--user"], "setpriv": ["--reuid"],
        "start-stop-daemon": ["-c", "--chuid"], "sudo": ["--user"], "systemd-run": ["--uid"],
    ]

    private let words: [ScriptWord]

    init(_ words: [ScriptWord]) { self.words = words }

    func has(_ programs: String...) -> Bool { words.contains { programs.contains($0.text.lastPathPart) } }

    /// The values of an option, as `NAME VALUE` or `NAME=VALUE`.
    private func values(of names: [String], in range: Range<Int>) -> [ScriptWord] {
        range.compactMap { index in
            let text = words[index].text
            if names.contains(text) { return words.dropFirst(index + 1).first }
            return names.first { text.hasPrefix("\($0)=") }.map {
                words[index].with(text: text.dropFirst($0.count + 1))
            }
        }
    }

    // MARK: - User

    /// The user that the launcher changes to.
    var user: ScriptWord? {
        let word = engine == nil ? words.indices.compactMap(user).last : containerValues("-u", "--user").last
        return word.map { $0.with(text: $0.text.prefix { $0 != ":" }) }
    }

    private func user(ofProgram index: Int) -> ScriptWord? {
        let (program, rest) = (words[index].text.lastPathPart, index + 1..<words.count)
        if let options = Self.userOptions[program], let user = values(of: options, in: rest).first { return user }
        if program == "sudo" {
            // The option may follow flags and have its value attached, as in `-Hiu eos` and `-ueos`.
            for place in rest {
                guard let name = words[place].text.wholeMatch(of: /-[AbEHiknPSs]*u(.*)/)?.1 else { continue }
                return name.isEmpty ? words.dropFirst(place + 1).first : words[place].with(text: name)
            }
            return ScriptWord(text: "root", place: words[index].place)
        }
        guard ["su", "runuser", "gosu", "su-exec", "setuidgid"].contains(program) else { return nil }
        return rest.first { !words[$0].text.hasPrefix("-") && !["-s", "--shell", "-g"].contains(words[$0 - 1].text) }
            .map { words[$0] }
    }

    /// Whether the command returns while nodeos runs.
    var detaches: Bool {
        let flags = words.map(\.text).filter { $0.hasPrefix("-") }
        return has("daemonize", "pm2", "start-stop-daemon", "systemd-run", "tmux")
            || has("setsid") && flags.contains { ["-f", "--fork"].contains($0) }
            || (engine != nil || has("screen")) && flags.contains { $0 == "--detach" || Self.isCluster($0, with: "d") }
    }

    private static func isCluster(_ text: String, with letter: Character) -> Bool {
        text.hasPrefix("-") && text.dropFirst().prefix(while: \.isLetter).contains(letter)
    }

    // MARK: - Containers

    private var engineIndex: Int? { words.firstIndex { Self.engines.contains($0.text.lastPathPart) } }
    var engine: String? { engineIndex.map { words[$0].text.lastPathPart } }
    var isInContainer: Bool {
        engine != nil || words.indices.contains(where: isOpaque)
            || has("ctr", "systemd-nspawn", "chroot")
    }

    private func isOpaque(_ index: Int) -> Bool {
        let (program, rest) = (words[index].text.lastPathPart, words[(index + 1)...])
        if program == "systemd-run" {
            return !values(of: ["-M", "--machine", "-H", "--host"], in: rest.indices).isEmpty
        }
        // An engine may stand in a variable, as in `$DOCKER run`.
        return Self.opaque.contains(program) || !words[index].isKnown && ["run", "exec"].contains(rest.first?.text)
    }

    /// The options of `docker run`. The image follows them.
    private var containerOptions: Range<Int>? {
        guard let engineIndex, !has("compose"),
            let verb = words[engineIndex...].firstIndex(where: { ["run", "create"].contains($0.text) })
        else { return nil }
        var end = verb + 1
        while end < words.count, case let text = words[end].text, text.hasPrefix("-") {
            let isLong = text.hasPrefix("--")
            let takesValue =
                isLong
                ? !text.contains("=") && !Self.engineFlags.contains(text)
                : text.drop { "-ditPq".contains($0) }.count == 1
            end += takesValue ? 2 : 1
        }
        return verb + 1..<min(end, words.count)
    }

    var containerImage: Int? { containerOptions?.upperBound }
    var containerName: String? { containerValues("--name").last?.known }

    private func containerValues(_ names: String...) -> [ScriptWord] {
        containerOptions.map { values(of: names, in: $0) } ?? []
    }

    /// The working directory in the container.
    var containerFolder: String? { containerValues("-w", "--workdir").last?.known }

    /// - Parameter folder: the script's working directory.
    func mounts(from folder: String?) -> ContainerMounts {
        var pairs = containerValues("-v", "--volume").compactMap(\.known).map { $0.split(separator: ":") }
        pairs += containerValues("--mount").compactMap(\.known).map { text in
            let fields = text.split(separator: ",").map { $0.split(separator: "=") }
            return [["source", "src"], ["target", "dst", "destination"]].compactMap { (names: [Substring?]) in
                fields.first { names.contains($0.first) }?.last
            }
        }
        let mounts = pairs.compactMap { pair -> ContainerMounts.Mount? in
            guard pair.count > 1, let target = String(pair[1]).resolved(in: nil) else { return nil }
            // A source without a slash or dot is a volume of the engine.
            let isPath = pair[0].hasPrefix("/") || pair[0].hasPrefix(".")
            return .init(target: target, source: isPath ? String(pair[0]).resolved(in: folder) : nil, isKept: true)
        }
        return ContainerMounts(mounts: mounts)
    }

    /// Where a path of nodeos is on the machine. Nil if no mounted folder has it.
    func pathOnMachine(_ path: String, from folder: String?) -> String? {
        guard isInContainer else { return path.resolved(in: folder) }
        return path.resolved(in: containerFolder).flatMap(mounts(from: folder).pathOnMachine)
    }

    // MARK: - Network

    var isolation: Isolation? {
        let all = words.indices.compactMap(isolation)
        return all.first { $0.remedy != nil } ?? all.first
    }

    private func isolation(byProgram index: Int) -> Isolation? {
        let (program, place, rest) = (words[index].text.lastPathPart, words[index].place, words[(index + 1)...])
        if index == engineIndex {
            let network = values(of: ["--net", "--network"], in: rest.indices).last
            if containerOptions != nil, network?.text == "host" { return nil }
            let isCertain =
                containerOptions != nil && network.map { $0.isKnown && !$0.text.hasPrefix("container:") } ?? true
            return Isolation(
                place: network?.place ?? place, cause: program, remedy: isCertain ? "start it with --network host" : nil
            )
        }
        switch program {
        case _ where isOpaque(index): return Isolation(place: place, cause: program)
        case "ctr" where !has("--net-host"): return Isolation(place: place, cause: program, remedy: "add --net-host")
        case "pasta": return Isolation(place: place, cause: program, remedy: "start it without pasta")
        case "bwrap" where has("--share-net"), "rootlesskit" where has("--net=host"): return nil
        default: break
        }
        let option = rest.first { word in
            guard program == "systemd-run" else {
                return Self.isolatingOptions[program]?.contains { Self.matches(word.text, $0) } == true
            }
            let parts = word.text.trimmingPrefix("--property=").trimmingPrefix("-p").split(separator: "=")
            return parts.count == 2 && SystemdUnit.isolates(String(parts[0]), String(parts[1]))
        }
        return option.map {
            Isolation(place: $0.place, cause: "\(program) \($0.text)", remedy: "start it without that")
        }
    }

    private static func matches(_ text: String, _ option: String) -> Bool {
        if option.hasSuffix("*") { return text.hasPrefix(option.dropLast()) }
        if option.count == 2, let letter = option.last { return isCluster(text, with: letter) }
        return text.prefix { $0 != "=" } == option
    }
}
