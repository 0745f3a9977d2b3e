package io.tidemark.log.io.fake;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what would survive a power failure. For a file: its contents at the last fsync, and the sectors written since.
 * For a directory: its entries at the last fsync, and the changes since, in order. Files that existed beforehand are
 * durable. Writes through mappings are picked up at the next fsync or image. Guarded by the file system's monitor.
 *
 * <p>On Windows, directories have no fsync, and their changes go through a {@link MetadataJournal} instead. The fsync
 * of a file commits the journal up to that file's last creation, rename, or change of size or attributes.
 */
final class PowerImage {
    /** The unit of atomic disk writes. */
    static final int SECTOR = 512;

    static final int PAGE = 4096;

    /** A file or directory, like an inode. */
    private abstract static sealed class Node permits FileNode, DirectoryNode {}

    /** A file. */
    static final class FileNode extends Node {
        private final FileSystem disk;
        private final MetadataJournal journal;
        /** The end of the journal when this file's name, size or attributes last changed. */
        private long journalEnd;

        private byte[] durable;
        private Path path;
        private byte @Nullable [] last;
        private long modifiedMs;
        private final Map<Integer, List<byte[]>> versions = new HashMap<>();
        private final List<Long> sizes = new ArrayList<>();
        private final Map<Integer, byte[]> cleanPages = new HashMap<>();

        FileNode(FileSystem disk, MetadataJournal journal, Path path, byte[] durable) {
            this.journal = journal;
            this.disk = disk;
            this.path = path;
            this.durable = durable;
        }

        /** Records a write. The array holds whole pages, the first of which contains the position. */
        void wrote(byte[] pages, long position, int bytes) {
            if (bytes == 0) {
                return;
            }
            final int firstPage = (int) (position / PAGE);
            for (int i = 0; i < pages.length / PAGE; i++) {
                cleanPages.remove(firstPage + i);
            }
            final int firstSector = (int) (position / SECTOR);
            final int endSector = (int) ((position + bytes + SECTOR - 1) / SECTOR);
            for (int sector = firstSector; sector < endSector; sector++) {
                addVersion(sector, sector(pages, sector - firstPage * (PAGE / SECTOR)));
            }
        }

        /** Truncated bytes may still reach the disk. */
        void beforeTruncate(byte[] content, long size) {
            for (int sector = (int) (size / SECTOR); sector < sectors(content.length); sector++) {
                addVersion(sector, sector(content, sector));
            }
        }

        private void addVersion(int sector, byte[] bytes) {
            final List<byte[]> known = versions.computeIfAbsent(sector, key -> new ArrayList<>());
            if (!Arrays.equals(sector(durable, sector), bytes)
                    && known.stream().noneMatch(one -> Arrays.equals(one, bytes))) {
                known.add(bytes);
            }
        }

        void resized(long size) {
            if (size != (sizes.isEmpty() ? durable.length : sizes.get(sizes.size() - 1))) {
                sizes.add(size);
                journalEnd = journal.end();
            }
        }

        /** Records a change of the file's attributes, which its next fsync commits. */
        void attributesChanged() {
            journalEnd = journal.end();
        }

        void touched(long nowMs) {
            modifiedMs = nowMs;
        }

        /** Returns 0 for a file that existed beforehand and is unchanged. */
        long modifiedMs() {
            return modifiedMs;
        }

        /** Makes everything durable, except pages that a failed fsync marked clean and that are unchanged since. */
        void forced(byte[] content) {
            final byte[] next = cleanPages.isEmpty() ? content : content.clone();
            cleanPages.entrySet().removeIf(page -> !Arrays.equals(page.getValue(), page(content, page.getKey())));
            for (final int page : cleanPages.keySet()) {
                final int from = page * PAGE;
                final int to = Math.min(from + PAGE, next.length);
                for (int i = from; i < to; i++) {
                    next[i] = i < durable.length ? durable[i] : 0;
                }
            }
            durable = next;
            versions.clear();
            sizes.clear();
            journal.commit(journalEnd);
        }

        /**
         * Like {@link #forced}, for the sectors of the first bytes. The size and the journal are not flushed, so bytes
         * beyond the durable size may still be lost.
         */
        void forcedRange(byte[] content, int length) {
            final byte[] next = durable.clone();
            for (int sector = 0; sector < sectors(Math.min(length, Math.min(next.length, content.length))); sector++) {
                if (!isClean(content, sector)) {
                    final int from = sector * SECTOR;
                    System.arraycopy(sector(content, sector), 0, next, from, Math.min(SECTOR, next.length - from));
                    versions.remove(sector);
                }
            }
            durable = next;
        }

        /** Whether a failed fsync has marked the sector's page clean, and it is unchanged since. */
        private boolean isClean(byte[] content, int sector) {
            final byte[] clean = cleanPages.get(sector / (PAGE / SECTOR));
            return clean != null && Arrays.equals(clean, page(content, sector / (PAGE / SECTOR)));
        }

        /** Returns the contents without the sectors that changed only through a mapping. */
        byte[] withoutMappedWrites(byte[] content) {
            final byte[] written = Arrays.copyOf(durable, content.length);
            for (final int sector : versions.keySet()) {
                final int from = sector * SECTOR;
                if (from < content.length) {
                    System.arraycopy(content, from, written, from, Math.min(SECTOR, content.length - from));
                }
            }
            return written;
        }

        /** Persists some sectors and marks all pages clean. */
        void forceFailed(byte[] content, SplittableRandom random) {
            final byte[] next = Arrays.copyOf(durable, Math.max(durable.length, content.length));
            for (int sector = 0; sector < sectors(content.length); sector++) {
                final byte[] now = sector(content, sector);
                if (!Arrays.equals(now, sector(durable, sector))) {
                    if (random.nextInt(4) == 0) {
                        final int from = sector * SECTOR;
                        System.arraycopy(now, 0, next, from, Math.min(SECTOR, next.length - from));
                    } else {
                        cleanPages.put(sector / (PAGE / SECTOR), page(content, sector / (PAGE / SECTOR)));
                    }
                }
            }
            durable = next;
            versions.clear();
        }

        /** Drops the pages that a failed fsync has marked clean, so that reads return the bytes of the disk. */
        void dropCleanPages() throws IOException {
            final byte[] content = live();
            try (FileHandle file = disk.open(path, FileSystem.OpenMode.WRITE)) {
                for (final int page : cleanPages.keySet()) {
                    final int length = Math.min(PAGE, content.length - page * PAGE);
                    if (length > 0 && isClean(content, page * (PAGE / SECTOR))) {
                        file.write(ByteBuffer.wrap(page(durable, page), 0, length), (long) page * PAGE);
                    }
                }
            }
            cleanPages.clear();
        }

        private byte[] live() throws IOException {
            final byte[] removed = last;
            return removed != null ? removed : disk.exists(path) ? contentOf(disk, path) : durable;
        }

        /** Returns only the durable contents if {@code random} is null. */
        byte[] afterPowerFailure(@Nullable SplittableRandom random) throws IOException {
            if (random == null) {
                return durable;
            }
            final byte[] live = live();
            final List<Long> possible = new ArrayList<>(sizes);
            possible.add((long) live.length);
            final boolean isSizeOld = random.nextInt(3) == 0;
            final long size = isSizeOld ? durable.length : possible.get(random.nextInt(possible.size()));
            // Images vary in how much they keep, and in whether they keep sectors or pages.
            final int keptPercent = new int[] {3, 30, 50, 70, 97}[random.nextInt(5)];
            final int unit = random.nextBoolean() ? 1 : PAGE / SECTOR;
            final byte[] image = new byte[(int) size];
            boolean isKept = false;
            for (int sector = 0; sector < sectors(image.length); sector++) {
                if (sector % unit == 0) {
                    isKept = random.nextInt(100) < keptPercent;
                }
                final byte[] bytes = isKept ? newer(live, sector, random) : sector(durable, sector);
                final int from = sector * SECTOR;
                System.arraycopy(bytes, 0, image, from, Math.min(SECTOR, image.length - from));
            }
            return image;
        }

        private byte[] newer(byte[] live, int sector, SplittableRandom random) {
            if (isClean(live, sector)) {
                return sector(durable, sector);
            }
            final List<byte[]> known = versions.getOrDefault(sector, List.of());
            return known.isEmpty() || random.nextInt(3) > 0
                    ? sector(live, sector)
                    : known.get(random.nextInt(known.size()));
        }

        private static int sectors(int bytes) {
            return (bytes + SECTOR - 1) / SECTOR;
        }

        private static byte[] sector(byte[] content, int sector) {
            return slice(content, sector * SECTOR, SECTOR);
        }

        private static byte[] page(byte[] content, int page) {
            return slice(content, page * PAGE, PAGE);
        }

        /** Pads with zeros beyond the end. */
        private static byte[] slice(byte[] content, int from, int bytes) {
            return from >= content.length ? new byte[bytes] : Arrays.copyOfRange(content, from, from + bytes);
        }
    }

    private static final class DirectoryNode extends Node {
        private final Map<String, Node> live = new TreeMap<>();
        private final Map<String, Node> durable = new TreeMap<>();
        private final List<Entry> pending = new ArrayList<>();

        void change(Change change, long position) {
            change.apply(live);
            pending.add(new Entry(change, position));
        }
    }

    /** The change of a directory, and its position in the journal. */
    private record Entry(Change change, long position) {}

    /** A deletion, a creation, or a rename if both names are set. */
    private record Change(
            @Nullable String removed, @Nullable String added, Node node) {
        void apply(Map<String, Node> entries) {
            if (removed != null) {
                entries.remove(removed, node);
            }
            if (added != null) {
                entries.put(added, node);
            }
        }
    }

    private final FileSystem real;
    private final DirectoryNode root = new DirectoryNode();
    private final MetadataJournal journal = new MetadataJournal();
    private final WindowsRules windows;

    PowerImage(FileSystem real, WindowsRules windows) {
        this.real = real;
        this.windows = windows;
    }

    private void change(DirectoryNode directory, Change change) {
        directory.change(change, journal.end());
        journal(change.node(), List.of(directory));
    }

    /** Adds one journal entry for the latest change of each of the directories. */
    private void journal(Node node, List<DirectoryNode> directories) {
        if (windows.isEnforced()) {
            journal.append(() ->
                    directories.forEach(each -> each.pending.remove(0).change().apply(each.durable)));
            if (node instanceof FileNode file) {
                file.journalEnd = journal.end();
            }
        }
    }

    private static byte[] contentOf(FileSystem disk, Path path) throws IOException {
        try (FileHandle file = disk.open(path, FileSystem.OpenMode.READ)) {
            final ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return content.array();
        }
    }

    /** Leaves a path such as {@code /data} alone, which on Windows has a root but is not absolute. */
    private static Path rooted(Path path) {
        return path.getRoot() != null ? path : path.toAbsolutePath();
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.getFileName());
    }

    private DirectoryNode directory(Path path) throws IOException {
        DirectoryNode at = root;
        Path reached = Objects.requireNonNull(rooted(path).getRoot());
        for (final Path name : rooted(path)) {
            reached = reached.resolve(name);
            if (!(child(at, reached) instanceof DirectoryNode next)) {
                throw new IOException("no directory: path=" + reached);
            }
            at = next;
        }
        return at;
    }

    /** An entry seen for the first time is durable. */
    private @Nullable Node child(DirectoryNode parent, Path path) throws IOException {
        Node node = parent.live.get(nameOf(path));
        if (node == null && real.exists(path)) {
            node = real.isDirectory(path)
                    ? new DirectoryNode()
                    : new FileNode(real, journal, path, contentOf(real, path));
            parent.live.put(nameOf(path), node);
            parent.durable.put(nameOf(path), node);
        }
        return node;
    }

    private DirectoryNode parentOf(Path path) throws IOException {
        return directory(Objects.requireNonNull(rooted(path).getParent()));
    }

    @Nullable
    FileNode file(Path path) throws IOException {
        final Path parent = rooted(path).getParent();
        return parent != null && real.isDirectory(parent) && child(directory(parent), path) instanceof FileNode file
                ? file
                : null;
    }

    void dropCleanPages(List<Path> paths) throws IOException {
        for (final Path path : paths) {
            final FileNode node = real.exists(path) ? file(path) : null;
            if (node != null) {
                node.dropCleanPages();
            }
        }
    }

    FileNode created(Path path) throws IOException {
        final DirectoryNode parent = parentOf(path);
        final FileNode node = new FileNode(real, journal, path, new byte[0]);
        change(parent, new Change(null, nameOf(path), node));
        return node;
    }

    void createdDirectory(Path path) {
        try {
            final DirectoryNode parent = parentOf(path);
            change(parent, new Change(null, nameOf(path), new DirectoryNode()));
        } catch (final IOException e) {
            throw new IllegalStateException("path=" + path, e);
        }
    }

    void link(Path file, Path link) throws IOException {
        final FileNode node = file(file);
        real.link(file, link);
        change(parentOf(link), new Change(null, nameOf(link), Objects.requireNonNull(node)));
    }

    void beforeRename(Path from, Path to) throws IOException {
        if (child(parentOf(from), from) instanceof DirectoryNode directory) {
            adoptAll(directory, from);
        }
        beforeDelete(to);
    }

    private void adoptAll(DirectoryNode directory, Path path) throws IOException {
        for (final Path each : real.list(path)) {
            if (child(directory, each) instanceof DirectoryNode inner) {
                adoptAll(inner, each);
            }
        }
    }

    void renamed(Path from, Path to) throws IOException {
        final DirectoryNode source = parentOf(from);
        final DirectoryNode target = parentOf(to);
        final Node node = source.live.get(nameOf(from));
        if (node == null) {
            return;
        }
        if (source == target) {
            change(source, new Change(nameOf(from), nameOf(to), node));
        } else {
            target.change(new Change(null, nameOf(to), node), journal.end());
            source.change(new Change(nameOf(from), null, node), journal.end());
            journal(node, List.of(target, source));
        }
        moved(node, to);
    }

    private static void moved(Node node, Path to) {
        if (node instanceof FileNode file) {
            file.path = to;
            file.last = null;
        } else if (node instanceof DirectoryNode directory) {
            directory.live.forEach((name, child) -> moved(child, to.resolve(name)));
        }
    }

    /** A deleted file may reappear after a power failure. */
    void beforeDelete(Path path) throws IOException {
        if (real.exists(path) && child(parentOf(path), path) instanceof FileNode file) {
            file.last = contentOf(real, path);
        }
    }

    void deleted(Path path) throws IOException {
        final DirectoryNode parent = parentOf(path);
        final Node node = parent.live.remove(nameOf(path));
        if (node != null) {
            windows.deleted(path, () -> change(parent, new Change(nameOf(path), null, node)));
        }
    }

    void synced(Path path) throws IOException {
        final DirectoryNode directory = directory(path);
        if (directory.pending.isEmpty()) {
            return;
        }
        directory.durable.clear();
        directory.durable.putAll(directory.live);
        directory.pending.clear();
    }

    /** Writes the state after a power failure; the worst case if {@code random} is null. */
    void write(Path source, Path target, @Nullable SplittableRandom random) throws IOException {
        real.createDirectories(target);
        if (real.isDirectory(source)) {
            final long journalEnd = random != null && windows.isEnforced() ? journal.survivingEnd(random) : 0;
            write(directory(source), source, target, random, journalEnd);
        }
    }

    private void write(
            DirectoryNode directory, Path source, Path target, @Nullable SplittableRandom random, long journalEnd)
            throws IOException {
        real.createDirectories(target);
        if (real.isDirectory(source)) {
            for (final Path path : real.list(source)) {
                child(directory, path);
            }
        }
        final Map<String, Node> entries = new TreeMap<>(directory.durable);
        if (random != null) {
            final int keptPercent = new int[] {3, 30, 50, 70, 97}[random.nextInt(5)];
            for (final Entry entry : directory.pending) {
                if (windows.isEnforced() ? entry.position() < journalEnd : random.nextInt(100) < keptPercent) {
                    entry.change().apply(entries);
                }
            }
        }
        for (final Map.Entry<String, Node> entry : entries.entrySet()) {
            final Path to = target.resolve(entry.getKey());
            if (entry.getValue() instanceof FileNode file) {
                try (FileHandle image = real.open(to, FileSystem.OpenMode.CREATE)) {
                    image.truncate(0);
                    image.write(ByteBuffer.wrap(file.afterPowerFailure(random)), 0);
                }
            } else if (entry.getValue() instanceof DirectoryNode inner) {
                write(inner, source.resolve(entry.getKey()), to, random, journalEnd);
            }
        }
    }
}
