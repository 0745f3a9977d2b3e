package io.tidemark.backup.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.backup.internal.write.Writer;
import io.tidemark.client.Client;
import io.tidemark.log.RemoteLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A backup's location in a directory, with writers whose rounds and clock a test controls. */
public final class Store implements AutoCloseable {
    private static final AtomicInteger COPIES = new AtomicInteger();

    public final Path directory;
    public final Path work;
    public final String location;
    private final BackupStore objects;
    private final AtomicLong aheadMs = new AtomicLong();
    private Runnable beforeCopy = () -> {};

    public Store(Path root) {
        this(root, root.resolve("backup").toString());
    }

    public Store(Path root, String location) {
        this.directory = root.resolve("backup");
        this.work = root.resolve("work");
        this.location = location;
        var unused = directory.toFile().mkdirs();
        this.objects = BackupStore.open(location);
    }

    public Backup.Builder backup() {
        return Backup.builder(location).workDirectory(work);
    }

    public Restore.Builder restore() {
        return Restore.builder(location);
    }

    public BackupDescription describe() {
        return Backup.describe(location).get(0);
    }

    public void advanceClock(Duration time) {
        aheadMs.addAndGet(time.toMillis());
    }

    /** Runs an action once, between the next cut that has something to copy and its first read. */
    public void beforeCopy(Runnable action) {
        beforeCopy = action;
    }

    public WriterSettings settings() {
        final RemoteLog.Progress progress = (done, total) -> {
            final Runnable action = beforeCopy;
            beforeCopy = () -> {};
            action.run();
        };
        return new WriterSettings(
                location,
                Duration.ofMillis(200),
                null,
                List.of(),
                work,
                false,
                false,
                progress,
                point -> {},
                () -> System.currentTimeMillis() + aheadMs.get());
    }

    public Writer writer(Cluster cluster) throws InterruptedException {
        return writer(cluster.client());
    }

    public Writer writer(Client client) throws InterruptedException {
        final String clusterId = client.admin().describeCluster().clusterId();
        objects.register(clusterId);
        return Writer.takeOver(client, objects, clusterId, settings());
    }

    /** Makes a point, however long the copy takes. */
    public static BackupDescription round(Writer writer) throws InterruptedException {
        return writer.round(System.nanoTime() + Duration.ofMinutes(2).toNanos());
    }

    public static boolean renew(Writer writer) throws InterruptedException {
        return writer.renew(System.nanoTime() + Duration.ofMinutes(2).toNanos());
    }

    /** Restores a topic of a point under a new name, and returns that name. */
    public String restoreCopy(Cluster cluster, String topic, Instant point) {
        final String name = "copy" + COPIES.incrementAndGet();
        restore().topic(topic, name).until(point).plan(cluster.client()).run();
        return name;
    }

    public List<String> restored(Cluster cluster, String topic, BackupDescription point) {
        return cluster.dump(restoreCopy(cluster, topic, point.lastPoint()));
    }

    public static List<Path> files(Path below) {
        try (Stream<Path> files = Files.walk(below)) {
            return files.filter(Files::isRegularFile).toList();
        } catch (IOException | UncheckedIOException deletedMeanwhile) {
            return Files.exists(below) ? files(below) : List.of();
        }
    }

    public static long sizeOf(Path below) {
        return files(below).stream().mapToLong(file -> file.toFile().length()).sum();
    }

    /** Changes a byte of some text in every file that has it. */
    public static void corrupt(Path below, String text) throws IOException {
        for (Path file : files(below)) {
            final String content = Files.readString(file, ISO_8859_1);
            if (content.contains(text)) {
                Files.writeString(file, content.replace(text, "?" + text.substring(1)), ISO_8859_1);
            }
        }
    }

    @Override
    public void close() {
        objects.close();
    }
}
