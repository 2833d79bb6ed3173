// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Stands in for the system contract's finalizer keys, for one producer. It checks authority and changes the chain's real
// finalizer policy, but ignores the proof of possession. system_contract.py defines the names and POLICY.

typedef unsigned char u8;
typedef unsigned long long u64;

int read_action_data(void *data, int size);
void require_auth(u64 account);
void eosio_assert(int holds, const char *message);
int db_find_i64(u64 code, u64 scope, u64 table, u64 id);
int db_get_i64(int row, void *data, int size);
int db_store_i64(u64 scope, u64 table, u64 payer, u64 id, const void *data, int size);
void db_remove_i64(int row);
int db_idx64_store(u64 scope, u64 table, u64 payer, u64 id, const u64 *secondary);
void set_finalizers(u64 format, const void *policy, int size);

// A key's text is "PUB_BLS_", and then its bytes and a checksum in base64url.
enum { KEY_SIZE = 96, PREFIX_SIZE = 8, TEXT_SIZE = 142 };

typedef union { u8 bytes[KEY_SIZE]; u64 id; } Key;
// A row of `finkeys`, and the beginning of both actions.
typedef struct __attribute__((packed)) { u64 producer; u8 length[2], text[TEXT_SIZE]; } Registration;
// A row of `finalizers`.
typedef struct __attribute__((packed)) { u64 producer; u8 length; Key key; } Finalizer;

// It ends with the producer's key.
static u8 policy[] = {POLICY};

static Key decode(const u8 *text) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    Key key;
    for (unsigned size = 0, bits = 0, value = 0; size < KEY_SIZE; text++) {
        unsigned digit = 0;
        while (digits[digit] != *text) eosio_assert(++digit < 64, "the key is malformed");
        value = value << 6 | digit;
        if ((bits += 6) >= 8) key.bytes[size++] = value >> (bits -= 8);
    }
    return key;
}

static void activate(u64 self, u64 producer, Key key) {
    Finalizer row = {producer, KEY_SIZE, key};
    db_store_i64(self, FINALIZERS, self, producer, &row, sizeof row);
    __builtin_memcpy(policy + sizeof policy - KEY_SIZE, key.bytes, KEY_SIZE);
    set_finalizers(0, policy, sizeof policy);
}

void apply(u64 self, u64 code, u64 action) {
    if (action != REGFINKEY && action != ACTFINKEY) return;
    Registration given;
    read_action_data(&given, sizeof given);
    u64 producer = given.producer;
    require_auth(producer);
    Key key = decode(given.text + PREFIX_SIZE);
    int is_registered = db_find_i64(self, self, FINKEYS, key.id) >= 0;
    int active = db_find_i64(self, self, FINALIZERS, producer);
    if (action == REGFINKEY) {
        eosio_assert(!is_registered, "the key is registered already");
        db_store_i64(self, FINKEYS, self, key.id, &given, sizeof given);
        db_idx64_store(self, FINKEYS, self, key.id, &producer);
        if (active < 0) activate(self, producer, key);
        return;
    }
    eosio_assert(is_registered, "the key is not registered");
    Finalizer row;
    db_get_i64(active, &row, sizeof row);
    eosio_assert(row.key.id != key.id, "the key is already active");
    db_remove_i64(active);
    activate(self, producer, key);
}
