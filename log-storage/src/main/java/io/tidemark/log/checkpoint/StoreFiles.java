package io.tidemark.log.checkpoint;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.replica.shared.StorageIdentity;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes {@code meta.properties} (Kafka's format) and the checksummed {@code tidemark.properties} and {@code
 * tidemark.clean-stop}. Guarded by the store's monitor.
 */
public final class StoreFiles {
    private static final Pattern DIRECTORY_ID = Pattern.compile("(?m)^directory\\.id=(\\S+)");

    private final FileSystem fileSystem;
    private final Path directory;
    private final @Nullable Discard discard;

    /** Takes a corrupt file out of the way. */
    @FunctionalInterface
    public interface Discard {
        void accept(Path file, String problem) throws IOException;
    }

    public StoreFiles(FileSystem fileSystem, Path directory) {
        this(fileSystem, directory, null);
    }

    /** With {@code discard}, corrupt files are replaced. A broker's files cannot be rebuilt, and always throw. */
    public StoreFiles(FileSystem fileSystem, Path directory, @Nullable Discard discard) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.discard = discard;
    }

    public StorageIdentity openIdentity() throws IOException {
        final String text = SmallFile.read(fileSystem, LogFile.META.in(directory));
        if (text != null) {
            try {
                return parseIdentity(text);
            } catch (final CorruptLogException | UnsupportedFormatException e) {
                // Only a state of this version shows that no later release wrote the file.
                if (discard == null
                        || isBrokers()
                        || (e instanceof UnsupportedFormatException && parseState() == null)) {
                    throw e;
                }
                discard.accept(LogFile.META.in(directory), "it has no valid version or directory id");
            }
        }
        final StorageIdentity fresh = new StorageIdentity(Optional.empty(), OptionalInt.empty(), fileSystem.newId());
        writeIdentity(fresh);
        return fresh;
    }

    /** Returns the id in {@code meta.properties}, if it has a valid one. Changes no file. */
    public Optional<UUID> readDirectoryId() throws IOException {
        final String text = SmallFile.read(fileSystem, LogFile.META.in(directory));
        final Matcher id = DIRECTORY_ID.matcher(text == null ? "" : text);
        return id.find() ? PartitionMetadata.parseId(id.group(1)) : Optional.empty();
    }

    private boolean isBrokers() throws IOException {
        final String meta = SmallFile.read(fileSystem, LogFile.META.in(directory));
        final StoreState state = parseState();
        return (meta != null && (meta.contains("cluster.id") || meta.contains("node.id")))
                || (state != null && state.incarnation() >= 0);
    }

    /** Returns null if the state is missing or corrupt. */
    @Nullable
    StoreState parseState() throws IOException {
        final Path path = LogFile.STORE_STATE.in(directory);
        final String sealed = SmallFile.read(fileSystem, path);
        final String text = sealed == null ? null : SmallFile.withoutSeal(sealed);
        return text == null ? null : StoreState.parse(text, FeatureList.parse(text, path));
    }

    private StorageIdentity parseIdentity(String text) throws IOException {
        final Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
        } catch (final IllegalArgumentException e) {
            throw corrupt(LogFile.META.text(), "it is not a properties file");
        }
        final String version = properties.getProperty("version", "0");
        if (SmallNumber.parse(version) > 1) {
            throw SmallFile.unsupportedVersion(LogFile.META.in(directory), version);
        }
        final String node = properties.getProperty("node.id", properties.getProperty("broker.id"));
        String directoryId = properties.getProperty("directory.id");
        if (directoryId == null && node != null && !fileSystem.exists(LogFile.STORE_STATE.in(directory))) {
            // Older Kafka releases write no directory id. Their lines stay, so that they can still use the directory.
            directoryId = PartitionMetadata.idText(fileSystem.newId());
            SmallFile.replace(
                    fileSystem,
                    LogFile.META.in(directory),
                    text.stripTrailing() + "\ndirectory.id=" + directoryId + "\n");
        }
        final Optional<UUID> id = directoryId == null ? Optional.empty() : PartitionMetadata.parseId(directoryId);
        final long nodeId = node == null ? -1 : SmallNumber.parse(node);
        if (id.isEmpty() || nodeId > Integer.MAX_VALUE || (node != null && nodeId < 0)) {
            throw corrupt(LogFile.META.text(), "directory.id=" + directoryId + ", node.id=" + node);
        }
        return new StorageIdentity(
                Optional.ofNullable(properties.getProperty("cluster.id")),
                node == null ? OptionalInt.empty() : OptionalInt.of((int) nodeId),
                id.get());
    }

    public void writeIdentity(StorageIdentity identity) throws IOException {
        final StringBuilder text = new StringBuilder("version=1\n");
        identity.clusterId()
                .ifPresent(id -> text.append("cluster.id=").append(id).append('\n'));
        identity.nodeId().ifPresent(id -> text.append("node.id=").append(id).append('\n'));
        text.append("directory.id=")
                .append(PartitionMetadata.idText(identity.directoryId()))
                .append('\n');
        SmallFile.replace(fileSystem, LogFile.META.in(directory), text.toString());
    }

    private CorruptLogException corrupt(String name, String what) throws IOException {
        return new CorruptLogException("file of the data directory is corrupt: file=" + directory.resolve(name) + ", "
                + what + "; restore the file, or "
                + (isBrokers()
                        ? "move the directory aside if other replicas have all its logs, and let the broker fetch them"
                        : "run 'tidemark log salvage' or Log.salvage, which keeps the records"));
    }

    public StoreState readState() throws IOException {
        final Path path = LogFile.STORE_STATE.in(directory);
        if (!fileSystem.exists(path)) {
            return StoreState.NEW;
        }
        final StoreState state = parseState();
        if (state != null) {
            return state;
        }
        if (discard == null || isBrokers()) {
            throw corrupt(LogFile.STORE_STATE.text(), "its checksum or content is wrong");
        }
        discard.accept(path, "its checksum or content is wrong");
        return StoreState.NEW;
    }

    public void writeState(StoreState state) throws IOException {
        SmallFile.replaceSealed(
                fileSystem, LogFile.STORE_STATE.in(directory), FeatureList.encode(state.features()) + state.encode());
    }

    /** Returns null after an unclean shutdown, or if the marker belongs to another run or incarnation. */
    public @Nullable CleanShutdownMarker readCleanStop(StoreState state) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.CLEAN_STOP.in(directory));
        return text == null ? null : CleanShutdownMarker.parse(text, state);
    }

    /** Writes the clean shutdown marker: the last thing that is done with a directory. */
    public void writeCleanStop(StoreState state, CleanShutdownMarker stop) throws IOException {
        SmallFile.replaceSealed(fileSystem, LogFile.CLEAN_STOP.in(directory), stop.encode(state));
    }

    /** Removes the clean shutdown marker. That need not be durable, because the new state has invalidated it. */
    public void removeCleanStop() throws IOException {
        final Path marker = LogFile.CLEAN_STOP.in(directory);
        StoreFileSystem.deleteUntilRewritten(fileSystem, marker, SmallFile.temporaryOf(marker));
    }
}
