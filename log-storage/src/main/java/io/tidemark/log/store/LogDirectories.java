package io.tidemark.log.store;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.SmallNumber;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LastSegment;
import io.tidemark.log.recovery.UnfinishedDirectory;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.thread.Mutex;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Names, creates, renames and deletes the log directories of a data directory. Thread-safe. */
public final class LogDirectories {
    private static final int NAME_LENGTH_MAX = 255;
    /** Leaves room for a dot, an id and the longest ending. */
    private static final int MOVED_LENGTH_MAX = NAME_LENGTH_MAX - 33 - LogRemoval.REPLACED.length();

    private static final int LOCKS = 64;
    private static final Pattern MOVED = Pattern.compile("(.+)\\.[0-9a-f]{32}(?:-[a-z]+)+");

    private final FileSystem fileSystem;
    private final Path directory;
    private final FileNames fileNames;
    /** On a case-insensitive disk, the last known spelling of each name. It saves a listing for each log. */
    private final Map<String, String> spellings = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final Mutex[] locks = Stream.generate(Mutex::new).limit(LOCKS).toArray(Mutex[]::new);

    public LogDirectories(FileSystem fileSystem, Path directory) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        if (fileSystem.isWindows()) {
            fileNames = FileNames.WINDOWS;
        } else {
            // The store has created its lock file, in lower case.
            fileNames = fileSystem.exists(directory.resolve(".LOCK"))
                    ? FileNames.CASE_INSENSITIVE
                    : FileNames.CASE_SENSITIVE;
        }
    }

    public FileSystem fileSystem() {
        return fileSystem;
    }

    public FileNames fileNames() {
        return fileNames;
    }

    /** Returns what to hold while a log is opened or removed. Names that lead to one directory share it. */
    public Mutex lockOf(TopicPartition partition) {
        return fileNames.ignoresCase()
                ? locks[
                        Math.floorMod(
                                partition.toString().toLowerCase(Locale.ROOT).hashCode(), LOCKS)]
                : new Mutex();
    }

    public Path directoryOf(TopicPartition partition) {
        return directory.resolve(partition.toString());
    }

    PositionsFile positionsOf(TopicPartition partition) {
        return new PositionsFile(fileSystem, DirectoryLayout.positionsOf(partition, directoryOf(partition)));
    }

    /** Durably deletes the positions that the data directory holds for an earlier {@code log-0}. */
    void deletePositionsInStore(TopicPartition partition) throws IOException {
        if (partition.equals(DirectoryLayout.STANDALONE)) {
            positionsOf(partition).delete();
        }
    }

    /** Returns null if the name is not that of a log directory. */
    public static @Nullable TopicPartition parse(String name) {
        final int hyphen = name.lastIndexOf('-');
        final String topic = name.substring(0, Math.max(0, hyphen));
        final String digits = name.substring(hyphen + 1);
        final long partition = SmallNumber.parse(digits);
        final boolean isNumber = partition <= Integer.MAX_VALUE && digits.equals(Long.toString(partition));
        return isNumber && TopicPartition.isValidTopic(topic) ? new TopicPartition(topic, (int) partition) : null;
    }

    public List<TopicPartition> existing() throws IOException {
        final List<TopicPartition> partitions = new ArrayList<>();
        for (final Path path : fileSystem.list(directory)) {
            final TopicPartition partition = parse(path.getFileName().toString());
            if (partition != null && fileSystem.isDirectory(path)) {
                partitions.add(partition);
            }
        }
        partitions.sort(Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition));
        return partitions;
    }

    public Optional<UUID> topicIdOf(TopicPartition partition) throws IOException {
        final Path logDir = directoryOf(partition);
        return fileNames.ignoresCase() && !isOwnName(logDir) ? Optional.empty() : topicIdIn(logDir);
    }

    /** Whether a power failure lost the topic id of a log created here. */
    boolean hasLostTopicId(TopicPartition partition) throws IOException {
        final String text = SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(directoryOf(partition)));
        return text != null
                && PartitionMetadata.parse(text).isEmpty()
                && PartitionMetadata.laterVersion(text).isEmpty();
    }

    /** Whether the log directory exists and has this topic id. */
    public boolean isPresent(TopicPartition partition, UUID topicId) throws IOException {
        return fileSystem.isDirectory(directoryOf(partition))
                && topicIdOf(partition).equals(Optional.of(topicId));
    }

    /**
     * Creates a log directory, first quarantining one of another topic or deleting an unfinished one. The fsync is
     * deferred to the first flush, so that creating many logs is fast.
     */
    void make(TopicPartition partition, UUID topicId) throws IOException {
        final Path logDir = directoryOf(partition);
        if (fileNames.reserves(partition.topic())) {
            throw new StorageException("Windows reserves the part of the name before the first dot for a device:"
                    + " directory=" + logDir + "; choose another name for the topic");
        }
        makeEmpty(partition, logDir);
        SmallFile.overwrite(fileSystem, LogFile.PARTITION_METADATA.in(logDir), PartitionMetadata.encode(topicId));
    }

    private synchronized void makeEmpty(TopicPartition partition, Path logDir) throws IOException {
        requireOwnName(logDir);
        if (!deleteUnfinished(partition) && fileSystem.isDirectory(logDir)) {
            moveAside(partition, LogRemoval.STRAY);
        }
        if (fileNames.ignoresCase()) {
            spellings.put(partition.toString(), partition.toString());
        }
        fileSystem.createDirectories(logDir);
    }

    /** Detects name collisions on case-insensitive file systems. */
    private void requireOwnName(Path logDir) throws IOException {
        if (fileSystem.isDirectory(logDir) && !isListed(logDir)) {
            throw new StorageException("log name collides with another log that differs in case only, and the disk is"
                    + " case-insensitive: directory=" + logDir + ", existing=" + spellings.get(nameOf(logDir))
                    + "; choose another name for the topic");
        }
    }

    /** Returns false if the path leads to the directory of a log whose name differs in case. */
    private synchronized boolean isOwnName(Path logDir) throws IOException {
        final String name = nameOf(logDir);
        return name.equals(spellings.get(name)) || !fileSystem.isDirectory(logDir) || isListed(logDir);
    }

    /** Compares names as text, because paths ignore case on Windows. */
    private boolean isListed(Path logDir) throws IOException {
        boolean isListed = false;
        spellings.clear();
        for (final Path path : fileSystem.list(directory)) {
            final String name = nameOf(path);
            spellings.put(name, name);
            isListed |= name.equals(nameOf(logDir));
        }
        return isListed;
    }

    private static String nameOf(Path path) {
        return path.getFileName().toString();
    }

    /** Deletes the directory if its creation was interrupted, and returns whether it did. */
    boolean deleteUnfinished(TopicPartition partition) throws IOException {
        final Path logDir = directoryOf(partition);
        if (!fileSystem.isDirectory(logDir) || !UnfinishedDirectory.is(fileSystem, logDir)) {
            return false;
        }
        // No fsync needed: if it reappears, it is still unfinished.
        deleteTree(logDir);
        return true;
    }

    /** Durably renames a log directory so that it is no longer loaded. */
    Path moveAside(TopicPartition partition, String ending) throws IOException {
        final String suffix = "." + fileSystem.newId().toString().replace("-", "") + ending;
        synchronized (this) {
            spellings.remove(partition.toString());
        }
        return move(directoryOf(partition), movedName(partition) + suffix);
    }

    /** Returns a log's name before the suffix. A hash replaces the end of a long topic, so that it stays unique. */
    static String movedName(TopicPartition partition) {
        final String name = partition.toString();
        if (name.length() <= MOVED_LENGTH_MAX) {
            return name;
        }
        final UUID hash = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
        final String end = hash.toString().replace("-", "") + "-" + partition.partition();
        return name.substring(0, MOVED_LENGTH_MAX - end.length()) + end;
    }

    /** Durably replaces a directory's suffix with one that is at most one character longer. */
    Path markDeleted(Path logDir, String ending, String newEnding) throws IOException {
        final String name = logDir.getFileName().toString();
        final int cut = Math.min(name.length() - ending.length(), NAME_LENGTH_MAX - newEnding.length());
        final String kept = name.substring(name.length() - ending.length() - cut, name.length() - ending.length());
        return move(logDir, kept + newEnding);
    }

    private Path move(Path logDir, String name) throws IOException {
        final Path target = directory.resolve(name);
        fileSystem.rename(logDir, target);
        fileSystem.syncDirectory(directory);
        return target;
    }

    List<Path> withEnding(String ending) throws IOException {
        final Pattern name = Pattern.compile(".+\\.[0-9a-f]{32}" + ending);
        final List<Path> found = new ArrayList<>();
        for (final Path path : fileSystem.list(directory)) {
            if (name.matcher(path.getFileName().toString()).matches() && fileSystem.isDirectory(path)) {
                found.add(path);
            }
        }
        return found;
    }

    /** Returns the {@linkplain #movedName names} of renamed logs. */
    Set<String> movedAside() throws IOException {
        final Set<String> names = new HashSet<>();
        for (final Path path : fileSystem.list(directory)) {
            final Matcher moved = MOVED.matcher(path.getFileName().toString());
            if (moved.matches()) {
                names.add(moved.group(1));
            }
        }
        return names;
    }

    /** Returns a sort key for how far a log extends, without reading it; empty if it has no segment. */
    String reachOf(Path logDir) throws IOException {
        final long base = LastSegment.in(fileSystem, logDir).baseOffset();
        if (base < 0) {
            return "";
        }
        final String name = LogFile.SEGMENT.nameAt(base);
        return name + String.format(" %019d", fileSystem.sizeOf(logDir.resolve(name)));
    }

    Optional<UUID> topicIdIn(Path logDir) throws IOException {
        return PartitionMetadata.parse(SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(logDir)));
    }

    /** Deletes a directory and its contents, if it exists. Symbolic links are removed, never followed. */
    public void deleteTree(Path path) throws IOException {
        if (fileSystem.isDirectory(path) && !fileSystem.isSymbolicLink(path)) {
            for (final Path entry : fileSystem.list(path)) {
                deleteTree(entry);
            }
        }
        fileSystem.delete(path);
    }

    /** A step that reads or writes the data directory. */
    @FunctionalInterface
    public interface Step<T> {
        T run() throws IOException;
    }

    /** Returns the result of a step, and reports an I/O error as {@link #failed} does. */
    public <T> T call(String failure, Step<T> step) {
        try {
            return step.run();
        } catch (final IOException e) {
            throw failed(failure, e);
        }
    }

    public StorageException failed(String what, IOException cause) {
        return failed(what, directory, cause);
    }

    /** Wraps an I/O error in the data directory; a full disk becomes a {@link DiskFullException}. */
    public static StorageException failed(String what, Path directory, IOException cause) {
        if (cause instanceof FileInUseException) {
            return new StorageException(what + ": " + cause.getMessage(), cause);
        }
        return cause instanceof NoSpaceException
                ? new DiskFullException(what + ": directory=" + directory + "; free some space and try again", cause)
                : new StorageException(what + ": directory=" + directory + "; " + Denials.adviceFor(cause), cause);
    }
}
