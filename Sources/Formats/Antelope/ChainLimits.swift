// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The formats of EOSIO-style chains, as far as prodha needs them.
//
// Everything here is a pure function of bytes. The input is untrusted: it must not cause traps, nor allocations
// of more than a small multiple of its size.
//
// nodeos accepts some values that it never writes, such as a varuint32 that is too long, or bytes after the end of a
// message. For such a block it computes another id than from the bytes that prodha has, so two byte strings could
// represent one block. Therefore all of them are refused here: accepted bytes are the only form of their block.

/// Limits for everything that is read. Sizes are in bytes.
public enum ChainLimits {
    /// The longest p2p message including its type: twice the send buffer of 4 MiB, above which nodeos closes the link
    /// (`net_plugin.cpp`, `start_read_message`).
    public static let frameSize = 8 << 20

    /// The longest packed block that fits into one p2p message after its type.
    public static let blockSize = frameSize - 1

    /// The most elements that nodeos reads into one list (fc's `MAX_NUM_ARRAY_ELEMENTS`).
    public static let listCount: UInt32 = 1 << 20

    /// The longest byte string or text that nodeos reads (fc's `MAX_SIZE_OF_BYTE_ARRAYS`).
    public static let byteStringSize: UInt32 = 20 << 20
}
