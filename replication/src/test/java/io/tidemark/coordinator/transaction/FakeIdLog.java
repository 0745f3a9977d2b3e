package io.tidemark.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;

/** A partition of the groups topic in memory. */
final class FakeIdLog implements IdLog {
    final TreeMap<Long, Entry> entries = new TreeMap<>();
    long end;
    int room = Integer.MAX_VALUE;
    boolean isCold;

    @Override
    public Result append(List<Entry> added, TransactionRef transaction) {
        int count = Math.min(room, added.size());
        added.subList(0, count).forEach(entry -> entries.put(end++, entry));
        return new Result(
                count, count == added.size() ? GroupReply.OK : GroupReply.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ""));
    }

    @Override
    public long endOffset() {
        return end;
    }

    @Override
    public boolean prepareRead(long offset) {
        return !isCold;
    }

    /** Every read returns five records. */
    @Override
    public long read(long offset, int maxBytes, ObjLongConsumer<Entry> handler) {
        assertFalse(isCold, "the read waits for the disk");
        List<Long> offsets = entries.tailMap(offset).keySet().stream().limit(5).toList();
        offsets.forEach(at -> handler.accept(entries.get(at), at));
        return offsets.isEmpty() ? offset : offsets.get(offsets.size() - 1) + 1;
    }

    void compact() {
        Set<ByteBuffer> later = new HashSet<>();
        entries.descendingMap().values().removeIf(entry -> !later.add(ByteBuffer.wrap(entry.key())));
    }
}
