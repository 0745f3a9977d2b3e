package io.tidemark.coordination.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KeyValue;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Version;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts between keys and etcd keys, which are the prefix and path in UTF-8. Immutable. */
final class EtcdKeys {
    /** The character after '/', used as the exclusive end of a directory's range. */
    private static final String AFTER_SLASH = "0";

    private final String prefix;

    EtcdKeys(String prefix) {
        this.prefix = prefix;
    }

    ByteString bytes(Key key) {
        return ByteString.copyFromUtf8(prefix + key.path());
    }

    KeyRange only(Key key) {
        return KeyRange.ofKey(bytes(key));
    }

    KeyRange below(Key dir) {
        String path = dir.isRoot() ? prefix : prefix + dir.path();
        return new KeyRange(ByteString.copyFromUtf8(path + "/"), ByteString.copyFromUtf8(path + AFTER_SLASH));
    }

    /**
     * Returns a range covering a key and its descendants. It also covers siblings whose names extend the key's with a
     * character that sorts before '/'.
     */
    KeyRange subtree(Key top) {
        KeyRange below = below(top);
        return top.isRoot() ? below : new KeyRange(bytes(top), below.to());
    }

    /** Returns where a listing of {@code dir} resumes: after the whole child subtree that contains {@code last}. */
    ByteString afterChild(Key dir, ByteString last) {
        String start = below(dir).from().toStringUtf8();
        String text = last.toStringUtf8();
        int slash = text.indexOf('/', start.length());
        return slash < 0 ? KeyRange.justAfter(last) : ByteString.copyFromUtf8(text.substring(0, slash) + AFTER_SLASH);
    }

    /** Returns empty if another application wrote an etcd key that is not a valid {@link Key}. */
    Optional<Key> key(ByteString bytes) {
        String text = bytes.toStringUtf8();
        if (!bytes.isValidUtf8() || !text.startsWith(prefix + "/") || text.length() == prefix.length() + 1) {
            return Optional.empty();
        }
        try {
            return Optional.of(Key.of(text.substring(prefix.length())));
        } catch (IllegalArgumentException foreign) {
            return Optional.empty();
        }
    }

    Optional<Entry> entry(KeyValue keyValue) {
        return key(keyValue.getKey())
                .map(key -> new Entry(key, keyValue.getValue().toByteArray(), version(keyValue), owner(keyValue)));
    }

    private static Version version(KeyValue keyValue) {
        return new Version(keyValue.getCreateRevision(), keyValue.getModRevision(), keyValue.getModRevision());
    }

    private static OptionalLong owner(KeyValue keyValue) {
        return keyValue.getLease() == 0 ? OptionalLong.empty() : OptionalLong.of(keyValue.getLease());
    }
}
