package io.tidemark.examples;

import io.tidemark.log.Log;
import io.tidemark.log.LogRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Loses an {@link ArchivedWriter} and its disk during an outage of the store, and restores the log. */
public final class LogRescue {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int BACKLOG_RECORDS = 10_000;

    private final Path directory;
    private final Path archive;
    private final Path pause;

    /** A line that the writer has printed. */
    private record Report(long logEnd, long restorePoint, long localStart, long lagMs) {
        static Report parse(String line) {
            long[] fields = Arrays.stream(line.split(" ", -1))
                    .mapToLong(Long::parseLong)
                    .toArray();
            return new Report(fields[0], fields[1], fields[2], fields[3]);
        }

        boolean isFarBehind() {
            return logEnd - restorePoint >= BACKLOG_RECORDS;
        }
    }

    LogRescue(Path root) {
        directory = root.resolve("orders");
        archive = root.resolve("archive");
        pause = root.resolve("pause");
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Path root = Files.createTempDirectory("tidemark-rescue");
        try {
            new LogRescue(root).run();
        } finally {
            ExampleCluster.delete(root);
        }
    }

    /** Throws {@link IllegalStateException} if the restored log is not what the writer has reported. */
    void run() throws IOException, InterruptedException {
        Report last = writeUntilKilled();
        ExampleCluster.delete(directory);
        System.out.println("killed the writer and deleted its directory");

        long restorePoint = Log.restore(archive.toString(), directory).endOffset();
        System.out.println("restored up to " + restorePoint + "; the records from there on were not uploaded");
        require(restorePoint >= last.restorePoint(), "the restore point is below the writer's last: " + last);

        try (Log log = Log.open(directory)) {
            checkRecords(log, restorePoint);
            long position = log.positions().committed(ArchivedWriter.READER).orElse(-1);
            require(position == ArchivedWriter.READER_POSITION, "the reader has moved: position=" + position);
            System.out.println("all " + restorePoint + " records are intact, and the reader is at " + position);

            long offset = log.append(ArchivedWriter.valueAt(restorePoint));
            require(offset == restorePoint, "the log does not continue at the restore point: offset=" + offset);
            System.out.println("appended at " + offset + " and uploaded up to " + log.upload(PATIENCE));
        }
    }

    private Report writeUntilKilled() throws IOException {
        Process writer = startWriter();
        // This ends every wait for a report.
        CompletableFuture.delayedExecutor(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .execute(writer::destroyForcibly);
        try {
            Report first = await(writer, "old records are only in the archive", report -> report.localStart() > 0);

            Files.createFile(pause);
            Report paused = await(
                    writer,
                    "store paused, appends continue",
                    report -> report.isFarBehind() && report.logEnd() >= first.logEnd() + BACKLOG_RECORDS);

            Files.delete(pause);
            await(writer, "store resumed, backlog uploaded", report -> report.restorePoint() >= paused.logEnd());

            Files.createFile(pause);
            return await(writer, "store paused again", Report::isFarBehind);
        } finally {
            writer.destroyForcibly().onExit().join();
        }
    }

    private Process startWriter() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-Dlogback.configurationFile=logback.xml",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ArchivedWriter.class.getName(),
                        directory.toString(),
                        archive.toString(),
                        pause.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Prints and returns the writer's next report that meets a condition. */
    private static Report await(Process writer, String what, Predicate<Report> condition) throws IOException {
        var lines = writer.inputReader(StandardCharsets.UTF_8);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Report report = Report.parse(line);
            if (condition.test(report)) {
                System.out.println(what + ": " + report);
                return report;
            }
        }
        throw new IllegalStateException("the writer has failed or timed out before this step: " + what);
    }

    /** The restored log has no local records, so these reads go to the archive. */
    private static void checkRecords(Log log, long restorePoint) {
        long next = 0;
        while (next < restorePoint) {
            List<LogRecord> records = log.read(next, 1_000);
            require(!records.isEmpty(), "the log ends early: offset=" + next);
            for (LogRecord record : records) {
                require(
                        record.offset() == next && Arrays.equals(record.value(), ArchivedWriter.valueAt(next)),
                        "a record is missing or wrong: offset=" + next);
                next++;
            }
        }
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalStateException(problem);
        }
    }
}
