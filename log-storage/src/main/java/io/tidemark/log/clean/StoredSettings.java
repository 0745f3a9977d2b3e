package io.tidemark.log.clean;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the settings that decide what a log deletes in its {@link SettingsFile}, and combines them with those that the
 * application sets. Thread-safe; the flush lock guards the fields.
 */
public final class StoredSettings {
    private static final long RETRY_MS = 1_000;
    /** Replaces a corrupt file. The policy is left out, because it is unknown. */
    private static final Map<String, String> KEEP_ALL = withoutPolicy(LogConfig.builder()
            .retentionAge(LogConfig.FOREVER)
            .tombstoneRetention(LogConfig.FOREVER)
            .build());

    /** Connects a log to its archive, given the location that its settings had before. */
    @FunctionalInterface
    public interface Connection {
        void run(@Nullable String storedLocation) throws IOException;
    }

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    /** Null for a replica, whose settings are not stored. Has no policy while that is unknown. */
    private @Nullable Map<String, String> values;

    private boolean isUnwritten;
    private long generation;
    private volatile long retryAtMs = Long.MAX_VALUE;

    public StoredSettings(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
    }

    private static Map<String, String> withoutPolicy(LogConfig config) {
        final Map<String, String> texts = SettingsFile.valuesOf(config);
        texts.remove(SettingsFile.POLICY);
        return texts;
    }

    /**
     * Applies the stored settings, before any other thread can see the log. It holds no monitor, because it may wait
     * for the archive.
     *
     * @param mayDefer whether a new log may store its defaults when it closes, so that creating it needs no fsync
     * @param archive what the log knows about its archive, if it has one
     * @param connect runs when the settings apply; if it throws, they are not stored
     */
    public void open(boolean mayDefer, @Nullable RemoteFile archive, Connection connect) throws IOException {
        final LogConfig given = settings.config();
        generation = flushPoint.bounds().get(Bound.SETTINGS_GENERATION);
        final boolean hasFile = generation > 0 || has(LogFile.SETTINGS.text());
        final Map<String, String> stored = readCurrent();
        final Map<String, String> base = stored != null ? stored : hasFile ? corrupt() : adopted(given);
        final Map<String, String> next = SettingsFile.merged(base, given);
        if (archive != null) {
            next.putIfAbsent(SettingsFile.REMOTE, archive.location());
            requireLocalIfCompacted(archive, base, next);
        }
        apply(given, next);
        connect.run(stored == null ? null : stored.get(SettingsFile.REMOTE));
        if (!next.containsKey(SettingsFile.POLICY)) {
            warn(
                    "the cleanup policy of the log is unknown, so nothing is deleted or compacted",
                    "; open it once with LogConfig.Builder.cleanupPolicy");
        }
        if (stored != null) {
            reportChanges(stored, next);
        }
        // A corrupt file and a broker's directory stay as they are until the application sets something.
        final boolean isNothingSet = given.explicitSettings().isEmpty();
        isUnwritten = stored != null
                ? !next.equals(stored)
                : !(isNothingSet && (hasFile || has(LogFile.REPLICA.text()) || isInBrokerDirectory()));
        if (!(mayDefer && isNothingSet && segments.view().endOffset() == 0)) {
            writeOrRetry();
        }
    }

    /** Returns null if the file is missing, corrupt or an older copy. */
    private @Nullable Map<String, String> readCurrent() throws IOException {
        final Map<String, String> stored = SettingsFile.read(context.files().fileSystem(), directory());
        final long found = stored == null ? 0 : SettingsFile.takeGeneration(stored);
        if (found < generation) {
            return null;
        }
        generation = found;
        flushPoint.bounds().raise(Bound.SETTINGS_GENERATION, found);
        return stored;
    }

    private Map<String, String> corrupt() {
        warn(
                "the stored settings of the log are corrupt, missing or an older copy",
                ", file=" + LogFile.SETTINGS.text() + "; retention is unlimited until you set it again");
        return KEEP_ALL;
    }

    /**
     * Returns the settings of a log without a file: it is new, or an earlier release, Kafka or a broker wrote it. The
     * default policy would let a size limit delete the last values of a log that has been compacted.
     */
    private Map<String, String> adopted(LogConfig given) {
        final boolean mayBeCompacted = has(LogFile.CLEANER.text())
                || (has(LogFile.REPLICA.text()) && segments.view().endOffset() > 0);
        return mayBeCompacted ? withoutPolicy(given) : SettingsFile.valuesOf(given);
    }

    private boolean isInBrokerDirectory() throws IOException {
        final String text =
                SmallFile.read(context.files().fileSystem(), directory().resolveSibling(LogFile.META.text()));
        return text != null && text.lines().anyMatch(line -> line.startsWith("cluster.id="));
    }

    /** Changes the settings of the open log. */
    public void reconfigure(LogConfig given) {
        // Set before the log is published, and never null afterwards.
        if (values == null) {
            if (!given.remote().equals(RemoteConfig.OFF)) {
                throw new IllegalArgumentException(
                        "only a standalone log can have an archive: log=" + context.partition());
            }
            settings.reconfigure(given);
            return;
        }
        synchronized (status.flushLock()) {
            final Map<String, String> before = Objects.requireNonNull(values);
            final Map<String, String> next = SettingsFile.merged(before, given);
            if (status.isClosed()) {
                return;
            }
            if (!Objects.equals(before.get(SettingsFile.REMOTE), next.get(SettingsFile.REMOTE))) {
                throw new IllegalArgumentException("the archive of an open log cannot be set or moved: directory="
                        + directory() + "; close the log and open it with the new location");
            }
            if (segments.remote().isEnabled()) {
                requireLocalIfCompacted(segments.remote().file(), before, next);
            }
            apply(given, next);
            if (!next.equals(before)) {
                reportChanges(before, next);
                isUnwritten = true;
                try {
                    writeOrRetry();
                } catch (final IOException e) {
                    throw status.fail("settings cannot be stored", e);
                }
            }
        }
    }

    /** A compacted log reads only its disk. */
    private void requireLocalIfCompacted(RemoteFile archive, Map<String, String> before, Map<String, String> next) {
        if (compacts(next)
                && !compacts(before)
                && !archive.manifest().compacts()
                && archive.startOffset() < segments.view().startOffset()) {
            throw new IllegalArgumentException("a log with records that only its archive has cannot be compacted:"
                    + " directory=" + directory() + "; compact a copy from RemoteLog.copyTo");
        }
    }

    private static boolean compacts(Map<String, String> values) {
        final String policy = values.get(SettingsFile.POLICY);
        return policy != null && CleanupPolicy.parse(policy).compacts();
    }

    private void apply(LogConfig given, Map<String, String> next) {
        final LogConfig.Builder builder = given.toBuilder().cleanupPolicy(CleanupPolicy.NONE);
        final LogConfig config;
        try {
            config = SettingsFile.apply(next, builder).build();
        } catch (final IllegalArgumentException conflict) {
            throw new IllegalArgumentException(
                    "a setting conflicts with a stored one: directory=" + directory() + ", " + conflict.getMessage()
                            + "; set both",
                    conflict);
        }
        if (!config.remote().isEnabled() && !config.remote().equals(RemoteConfig.OFF)) {
            throw new IllegalArgumentException("local retention and upload settings need an archive: directory="
                    + directory() + "; set its location with LogConfig.Builder.remote");
        }
        settings.reconfigure(config);
        values = next;
    }

    /** A full disk must not prevent the shorter retention that frees it, so the write is repeated later. */
    private void writeOrRetry() throws IOException {
        final Map<String, String> current = values;
        if (!isUnwritten || current == null) {
            return;
        }
        try {
            // The topic id first: a directory without it is not opened again.
            flushPoint.directorySync().sync();
            SettingsFile.write(context.files().fileSystem(), directory(), current, ++generation);
            flushPoint.bounds().raise(Bound.SETTINGS_GENERATION, generation);
            isUnwritten = false;
            retryAtMs = Long.MAX_VALUE;
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Initializing a logger opens files.
            if (retryAtMs == Long.MAX_VALUE && e instanceof NoSpaceException) {
                warn(
                        "the settings of the log apply, but the disk is too full to store them",
                        "; set them at every open until there is space");
            }
            retryAtMs = context.storeClock().nowMs() + RETRY_MS;
        }
    }

    /** Repeats a write that found no space. */
    public void maintain(long nowMs) throws IOException {
        if (nowMs >= retryAtMs) {
            synchronized (status.flushLock()) {
                if (!status.isClosed()) {
                    writeOrRetry();
                }
            }
        }
    }

    /** Writes the settings if that is still to be done. The caller holds the flush lock. */
    public void finish() throws IOException {
        writeOrRetry();
    }

    private void reportChanges(Map<String, String> before, Map<String, String> next) {
        final List<String> changes = next.keySet().stream()
                .filter(SettingsFile::isSetting)
                .filter(name -> !Objects.equals(next.get(name), before.get(name)))
                .map(name -> name + "=" + next.get(name) + " (was "
                        + before.getOrDefault(name, name.equals(SettingsFile.POLICY) ? "unknown" : "not set") + ")")
                .toList();
        if (!changes.isEmpty()) {
            warn("the stored settings of the log change", ", " + String.join(", ", changes));
        }
    }

    private void warn(String what, String details) {
        Warnings.ofLog(what + ": directory=" + directory() + details);
    }

    private boolean has(String fileName) {
        return context.files().fileSystem().exists(directory().resolve(fileName));
    }

    private Path directory() {
        return context.files().directory();
    }
}
