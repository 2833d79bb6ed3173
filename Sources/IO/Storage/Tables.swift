// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// The schema, its format version, and the check that the data belongs to this peer.
extension Store {
    /// The format that is written. Data of a later one is refused.
    public static let currentFormat = 4
    /// It has the same tables, and no change of the members in its log. So its migration only changes the number.
    private static let oldestFormat: Int = 3

    /// Those of the tables `snapshot` and `refusals`. The latter is created with its first row.
    static let snapshotColumns = """
        one INTEGER PRIMARY KEY CHECK (one = 1), i INTEGER NOT NULL, term INTEGER NOT NULL,
        state_sum INTEGER NOT NULL, sum INTEGER NOT NULL, state BLOB NOT NULL
        """

    /// The table `watermarks` is created with its first row, too.
    static let watermarkColumns: String =
        "one INTEGER PRIMARY KEY CHECK (one = 1), sum INTEGER NOT NULL, peers BLOB NOT NULL"

    /// - Returns: the stored format, or nil for a new database.
    @discardableResult
    static func checkFormat(_ database: Database, known format: Int) throws(StoreError) -> Int? {
        let sql = "SELECT user_version, EXISTS (SELECT 1 FROM sqlite_schema) FROM pragma_user_version"
        let (found, hasTables) = try database.firstRow(sql) { ($0.signed(0) ?? 0, $0.number(1) != 0) } ?? (0, false)
        guard found <= format else {
            throw .newerFormat(path: database.path, found: Int(found), known: format)
        }
        if found >= oldestFormat { return Int(found) }
        guard found == 0 && !hasTables else {
            let known = "this version of prodha knows formats \(oldestFormat) to \(format)"
            throw .damaged(path: database.path, reason: "it has format \(found); \(known)")
        }
        return nil
    }

    static func makeTables(_ database: Database, format: Int = currentFormat) throws(StoreError) {
        if let found = try checkFormat(database, known: format) {
            guard found < format else { return }
            return try database.transaction { () throws(StoreError) in
                try database.execute("PRAGMA user_version = \(format)")
            }
        }
        try database.transaction { () throws(StoreError) in
            // `sum` is a checksum of the columns before it. `payload` stands last because it may be large.
            try database.execute(
                """
                CREATE TABLE entry (
                    i INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, height INTEGER,
                    size INTEGER NOT NULL, payload_sum INTEGER NOT NULL, commit_index INTEGER NOT NULL,
                    writes INTEGER NOT NULL, sum INTEGER NOT NULL, payload BLOB NOT NULL
                );
                CREATE TABLE peer (
                    term INTEGER NOT NULL, vote INTEGER, promise_ns INTEGER NOT NULL, votes_from INTEGER,
                    commit_index INTEGER NOT NULL, base_index INTEGER NOT NULL, base_term INTEGER NOT NULL,
                    flag INTEGER, edit_flag INTEGER, edit_epoch INTEGER, writes INTEGER NOT NULL, sum INTEGER NOT NULL
                );
                CREATE TABLE snapshot (\(snapshotColumns));
                CREATE TABLE shape (id INTEGER NOT NULL, quorum INTEGER NOT NULL);
                CREATE TABLE member (id INTEGER PRIMARY KEY);
                """)
            let values = PeerRow().values
            try database.prepare("INSERT INTO peer VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)")
                .run(values + [Checksum.of(values)])
            try database.execute("PRAGMA user_version = \(format)")
        }
    }

    /// Stores the shape if the peer has never run, and otherwise compares it. Throws if the peer's id differs.
    /// - Returns: an error if the members or the quorum differ from those that the group began with.
    static func check(_ shape: GroupShape, _ database: Database) throws(StoreError) -> StoreError? {
        let stored = try database.firstRow("SELECT id, quorum FROM shape") { row in
            (id: Int(row.signed(0) ?? 0), quorum: Int(row.signed(1) ?? 0))
        }
        var members: [PeerID] = []
        try database.query("SELECT id FROM member ORDER BY id") { row in
            members.append(PeerID(Int(row.signed(0) ?? 0)))
            return true
        }
        let hasRun = try database.firstRow("SELECT term > 0 OR EXISTS (SELECT 1 FROM entry) FROM peer") {
            $0.number(0) != 0
        }
        if hasRun == true {
            guard let stored else { throw .damaged(path: database.path, reason: "it does not say whose it is") }
            func refuse(_ what: String, _ stored: String, _ configured: String) -> StoreError {
                .otherGroup(path: database.path, what: what, stored: stored, configured: configured)
            }
            func list(_ peers: [PeerID]) -> String { peers.map(\.description).joined(separator: ", ") }
            guard stored.id == shape.id.value else { throw refuse("peer id", "\(stored.id)", "\(shape.id)") }
            guard members.count == shape.peers.count else {
                return refuse("number of peers", "\(members.count)", "\(shape.peers.count)")
            }
            guard members == shape.peers else { return refuse("peers", list(members), list(shape.peers)) }
            return stored.quorum == shape.quorum
                ? nil : refuse("quorum size", "\(stored.quorum)", "\(shape.quorum)")
        }
        let setShape = try database.prepare("INSERT INTO shape VALUES (?1, ?2)")
        let addMember = try database.prepare("INSERT INTO member VALUES (?1)")
        try database.transaction { () throws(StoreError) in
            try database.execute("DELETE FROM shape; DELETE FROM member;")
            try setShape.run([Int64(shape.id.value), Int64(shape.quorum)])
            for peer in shape.peers { try addMember.run([Int64(peer.value)]) }
        }
        return nil
    }
}

extension Database {
    func hasTable(_ name: String) throws(StoreError) -> Bool {
        try firstRow("SELECT 1 FROM sqlite_schema WHERE name = '\(name)'") { _ in true } ?? false
    }

    /// The lowest and the highest index in the table of entries; nil if there is none.
    func entryBounds(_ condition: String = "") throws(StoreError) -> (first: LogIndex, last: LogIndex)? {
        try firstRow("SELECT MIN(i), MAX(i) FROM entry \(condition)") { row in
            row.signed(0) == nil ? nil : (row.number(0), row.number(1))
        }
    }
}

/// The only row of the table `peer`. A write that adds entries need not update it if only the commit index and the
/// count of writes have changed: each entry has both, and the higher values count.
struct PeerRow {
    var state = HardState()
    var base: (index: LogIndex, term: Term) = (0, 0)
    var flag = FlagRecord()

    var values: [Int64?] {
        [
            Int64(bitPattern: state.term), state.vote.map { Int64($0.value) }, state.grant.inNanoseconds,
            state.voterSince.map { Int64(bitPattern: $0) }, Int64(bitPattern: state.commit),
            Int64(bitPattern: base.index),
            Int64(bitPattern: base.term), flag.lastRead.map { $0 ? 1 : 0 }, flag.state.map { $0.stored.flag ? 1 : 0 },
            flag.state.map { Int64(bitPattern: $0.stored.number) }, Int64(bitPattern: state.writes),
        ]
    }

    /// Whether these values can be recovered from the stored row and the last entry, so that the row needs no update.
    func isImplied(by row: PeerRow, lastEntry last: HardState?) -> Bool {
        guard let last, last.commit == state.commit, last.writes == state.writes else { return false }
        var recovered = row
        (recovered.state.commit, recovered.state.writes) = (state.commit, state.writes)
        return recovered.values == values
    }

    init() {}

    init(_ database: Database) throws(StoreError) {
        var isIntact = false
        try database.query("SELECT * FROM peer") { row in
            isIntact = row.signed(11) == row.checksum(0..<11)
            state.term = row.number(0)
            state.vote = row.signed(1).map { PeerID(Int($0)) }
            state.grant = .nanoseconds(row.signed(2) ?? 0)
            state.voterSince = row.signed(3).map { UInt64(bitPattern: $0) }
            state.commit = row.number(4)
            base = (row.number(5), row.number(6))
            flag.lastRead = row.signed(7).map { $0 != 0 }
            if let edit = row.signed(8), let epoch = row.signed(9) {
                flag.state = FlagState(stored: (edit != 0, UInt64(bitPattern: epoch)))
            }
            state.writes = row.number(10)
            return false
        }
        guard isIntact else {
            throw .damaged(path: database.path, reason: "the peer's own row is not what was written")
        }
        try database.query("SELECT \(Store.outlineColumns) FROM entry ORDER BY i DESC LIMIT 1") { row in
            isIntact = row.signed(8) == row.checksum(0..<8)
            state.commit = max(state.commit, row.number(6))
            state.writes = max(state.writes, row.number(7))
            return false
        }
        guard isIntact else { throw .damaged(path: database.path, reason: "the last entry is not what was written") }
    }
}
