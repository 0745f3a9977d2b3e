package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects below the entries of a manifest. Old entries move to pages, and old pages to higher pages, so a
 * manifest and a lookup grow with the logarithm of the archive. Keeps the last pages that it has read. Thread-safe.
 */
public final class EntryTree {
    private static final int PAGE_ENTRIES = 64;

    /** Each log has two trees, and a JVM may have hundreds of logs. A lookup passes three pages at most. */
    private static final int CACHED_PAGES = 6;

    private final ObjectStore store;
    private final int pageEntries;

    /** In access order. Guarded by itself. */
    private final Map<Entry, List<Entry>> pages = new LinkedHashMap<>(16, 0.75f, true);

    public EntryTree(ObjectStore store) {
        this(store, PAGE_ENTRIES);
    }

    EntryTree(ObjectStore store, int pageEntries) {
        this.store = store;
        this.pageEntries = pageEntries;
    }

    /** Returns the first object of batches that ends above an offset, or null. */
    public @Nullable Entry find(List<Entry> entries, long offset) throws IOException {
        return find(entries, offset, Long.MIN_VALUE);
    }

    /** Like {@link #find(List, long)}, among the objects that have a timestamp of at least {@code timestamp}. */
    public @Nullable Entry find(List<Entry> entries, long offset, long timestamp) throws IOException {
        for (final Entry entry : entries) {
            if (entry.endOffset() > offset && entry.maxTimestamp() >= timestamp) {
                final Entry found = entry.level() == 0 ? entry : find(childrenOf(entry), offset, timestamp);
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    /** Returns whether an object, which ends at the given offset, is among the entries or below one. */
    boolean contains(List<Entry> entries, String key, long endOffset) throws IOException {
        for (final Entry entry : entries) {
            if (entry.baseOffset() < endOffset && endOffset <= entry.endOffset()) {
                return entry.key().equals(key) || (entry.level() > 0 && contains(childrenOf(entry), key, endOffset));
            }
        }
        return false;
    }

    /** Returns the entries of a page. */
    public List<Entry> childrenOf(Entry page) throws IOException {
        synchronized (pages) {
            final List<Entry> known = pages.get(page);
            if (known != null) {
                return known;
            }
        }
        final List<Entry> children = readEntries(store, page);
        synchronized (pages) {
            pages.put(page, children);
            if (pages.size() > CACHED_PAGES) {
                pages.remove(pages.keySet().iterator().next());
            }
        }
        return children;
    }

    /** Verifies a page or an index, and returns the entries below it. An object of batches has none. */
    static List<Entry> readEntries(ObjectStore store, Entry entry) throws IOException {
        final byte[] index = readIndex(store, entry);
        return entry.level() == 0 ? List.of() : Entry.parseAll(new String(index, StandardCharsets.UTF_8));
    }

    /** Downloads and verifies a page, or the index at the end of an object of batches. */
    public static byte[] readIndex(ObjectStore store, Entry entry) throws IOException {
        return readVerified(
                store, entry, entry.objectBytes() - entry.indexBytes(), entry.indexBytes(), entry.indexCrc());
    }

    /** Downloads a range of an object and compares its CRC32C. */
    public static byte[] readVerified(ObjectStore store, Entry entry, long position, int length, int crc)
            throws IOException {
        try (InputStream in = open(store, entry, position, length)) {
            final byte[] bytes = new byte[length];
            if (in.readNBytes(bytes, 0, length) < length || Entry.crcOf(bytes, 0, length) != crc) {
                throw new DamagedObjectException("corrupt", store, entry);
            }
            return bytes;
        }
    }

    public static InputStream open(ObjectStore store, Entry entry, long position, long length) throws IOException {
        final InputStream in = store.read(entry.key(), position, length);
        if (in == null) {
            throw new DamagedObjectException("missing", store, entry);
        }
        return in;
    }

    /**
     * Returns the entries with others in place of the objects of a range, after writing the pages that this fills. A
     * page that reaches beyond the range is replaced by its entries.
     */
    List<Entry> splice(List<Entry> entries, long fromOffset, long endOffset, List<Entry> added, Drafts drafts)
            throws IOException {
        final List<Entry> next = new ArrayList<>(added);
        addOutside(entries, fromOffset, endOffset, next);
        next.sort(Comparator.comparingLong(Entry::endOffset));
        return paged(next, drafts);
    }

    private void addOutside(List<Entry> entries, long fromOffset, long endOffset, List<Entry> into) throws IOException {
        for (final Entry entry : entries) {
            if (entry.endOffset() <= fromOffset || entry.baseOffset() >= endOffset) {
                into.add(entry);
            } else if (entry.level() > 0 && (entry.baseOffset() < fromOffset || entry.endOffset() > endOffset)) {
                addOutside(childrenOf(entry), fromOffset, endOffset, into);
            }
        }
    }

    private List<Entry> paged(List<Entry> next, Drafts drafts) throws IOException {
        int run = 0;
        while (run < next.size()) {
            int end = run;
            while (end < next.size() && next.get(end).level() == next.get(run).level()) {
                end++;
            }
            if (end - run >= 2 * pageEntries) {
                final List<Entry> children = next.subList(run, run + pageEntries);
                final Entry page = writePage(children, drafts);
                children.clear();
                next.add(run, page);
                end = 0;
            }
            run = end;
        }
        return List.copyOf(next);
    }

    private static Entry writePage(List<Entry> children, Drafts drafts) throws IOException {
        final byte[] text = children.stream()
                .map(Entry::encode)
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.UTF_8);
        final Entry page = new Entry(
                children.get(0).level() + 1,
                children.get(0).baseOffset(),
                children.get(children.size() - 1).endOffset(),
                children.stream().mapToLong(Entry::bytes).sum(),
                children.stream().mapToLong(Entry::maxTimestamp).max().orElseThrow(),
                children.stream().mapToLong(Entry::storedAtMs).max().orElseThrow(),
                text.length,
                Entry.crcOf(text, 0, text.length),
                "");
        return drafts.put(page, () -> new ByteArrayInputStream(text));
    }
}
