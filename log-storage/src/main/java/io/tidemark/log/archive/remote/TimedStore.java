package io.tidemark.log.archive.remote;

import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A store whose every call ends when it makes no progress; see {@link StoreCalls}. Thread-safe. */
public final class TimedStore implements ObjectStore {
    /** A range is downloaded in pieces of this size, so that no stream of the store outlives its request. */
    static final int PIECE_BYTES = 1 << 20;

    private final ObjectStore store;
    private final StoreCalls calls;

    public TimedStore(ObjectStore store, StoreCalls calls) {
        this.store = store;
        this.calls = calls;
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        final StoreCalls.Call<Boolean> call = calls.start(progress -> {
            store.put(key, length, () -> reporting(content.open(), progress));
            return true;
        });
        call.await(key.startsWith(Entry.PREFIX) ? length : 0);
    }

    private static InputStream reporting(InputStream source, StoreCalls.Progress progress) {
        return new FilterInputStream(source) {
            @Override
            public int read(byte[] into, int at, int length) throws IOException {
                progress.made(0);
                final int count = in.read(into, at, length);
                progress.made(Math.max(0, count));
                return count;
            }
        };
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return calls.call(progress -> Optional.ofNullable(store.replace(key, version, bytes)))
                .orElse(null);
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        return calls.call(progress -> Optional.ofNullable(store.get(key, bytesMax)))
                .orElse(null);
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        final ByteArrayInputStream first = piece(key, position, length);
        if (first == null || length <= PIECE_BYTES) {
            return first;
        }
        return new FilterInputStream(first) {
            private long done = PIECE_BYTES;

            @Override
            public int read(byte[] into, int at, int count) throws IOException {
                if (in.available() == 0 && done < length) {
                    final InputStream next = piece(key, position + done, length - done);
                    in = next == null ? InputStream.nullInputStream() : next;
                    done += PIECE_BYTES;
                }
                return in.read(into, at, count);
            }

            @Override
            public int read() throws IOException {
                final byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }
        };
    }

    private @Nullable ByteArrayInputStream piece(String key, long position, long length) throws IOException {
        final Optional<ByteArrayInputStream> piece = calls.call(progress -> {
            final int count = (int) Math.min(length, PIECE_BYTES);
            try (InputStream in = store.read(key, position, count)) {
                if (in == null) {
                    return Optional.empty();
                }
                final byte[] bytes = new byte[count];
                return Optional.of(new ByteArrayInputStream(
                        bytes, 0, reporting(in, progress).readNBytes(bytes, 0, count)));
            }
        });
        return piece.orElse(null);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return calls.call(progress -> store.list(prefix, afterKey, keysMax));
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        return calls.call(progress -> store.listDetails(prefix, afterKey, keysMax));
    }

    @Override
    public void delete(String key) throws IOException {
        calls.call(progress -> {
            store.delete(key);
            return true;
        });
    }
}
