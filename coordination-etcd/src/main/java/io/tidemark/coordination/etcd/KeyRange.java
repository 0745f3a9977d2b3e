package io.tidemark.coordination.etcd;

import com.google.protobuf.ByteString;

/** The etcd keys in {@code [from, to)}, in unsigned byte order. */
record KeyRange(ByteString from, ByteString to) {
    private static final ByteString LEAST = ByteString.copyFrom(new byte[] {0});

    static KeyRange ofKey(ByteString key) {
        return new KeyRange(key, justAfter(key));
    }

    /** Returns the smallest key greater than the given one. */
    static ByteString justAfter(ByteString key) {
        return key.concat(LEAST);
    }

    boolean holds(ByteString key) {
        return compare(from, key) <= 0 && compare(key, to) < 0;
    }

    static int compare(ByteString left, ByteString right) {
        return ByteString.unsignedLexicographicalComparator().compare(left, right);
    }
}
