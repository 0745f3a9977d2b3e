package io.tidemark.coordination.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Listing;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Reads a range in pages, all at the first page's revision, to produce a consistent snapshot. Single use; confined to
 * the loop.
 */
final class SubtreeReader {
    static final int PAGE_KEYS = 128;

    private final EtcdKeys keys;
    private final KeyRange range;
    private final Predicate<Entry> wanted;
    private final UnaryOperator<ByteString> next;
    private final BiConsumer<RangeRequest, Consumer<RangeResponse>> send;
    private final Consumer<Listing> onRead;
    private final List<Entry> entries = new ArrayList<>();
    private long revision;

    /**
     * The entries to read.
     *
     * @param range the keys
     * @param wanted which entries are kept
     * @param next where the next page begins, given the last key of a page
     */
    record Selection(KeyRange range, Predicate<Entry> wanted, UnaryOperator<ByteString> next) {}

    SubtreeReader(
            EtcdKeys keys,
            Selection selection,
            BiConsumer<RangeRequest, Consumer<RangeResponse>> send,
            Consumer<Listing> onRead) {
        this.keys = keys;
        this.range = selection.range();
        this.wanted = selection.wanted();
        this.next = selection.next();
        this.send = send;
        this.onRead = onRead;
    }

    void read(boolean serializable) {
        page(range.from(), serializable);
    }

    private void page(ByteString from, boolean serializable) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(from)
                .setRangeEnd(range.to())
                .setLimit(PAGE_KEYS)
                .setRevision(revision)
                .setSerializable(serializable)
                .build();
        send.accept(request, this::take);
    }

    private void take(RangeResponse response) {
        if (revision == 0) {
            revision = response.getHeader().getRevision();
        }
        for (KeyValue shown : response.getKvsList()) {
            keys.entry(shown).filter(wanted).ifPresent(entries::add);
        }
        if (response.getMore() && response.getKvsCount() > 0) {
            // Linearizable, because a lagging member may not have reached the first page's revision.
            page(next.apply(response.getKvs(response.getKvsCount() - 1).getKey()), false);
        } else {
            onRead.accept(new Listing(revision, entries));
        }
    }
}
