package io.tidemark.tools.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.cli.JsonText;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The text, the JSON and the progress of the backup commands. */
final class RowsTest {
    private static final Instant TIME = Instant.parse("2026-03-01T12:04:00.120Z");
    private static final TopicPartition AUDIT = new TopicPartition("audit", 2);

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, true, UTF_8);

    private static BackupDescription backup(List<String> groups) {
        return new BackupDescription(
                "8b6c14b8",
                "/backup/8b6c14b8",
                3L << 30,
                Duration.ofDays(7),
                TIME.minusSeconds(60),
                TIME,
                null,
                List.of("audit"),
                groups,
                List.of("metrics.*"),
                List.of(new BackupDescription.DeletedTopic("orders", TIME.minusMillis(120))),
                List.of(new Behind(AUDIT, TIME.minusSeconds(1), "offline"), new Behind(null, null, "unreadable")),
                List.of(new Gap(AUDIT, 5, 10, Gap.Cause.DELETED_BEFORE_COPY)),
                true);
    }

    private List<String> lines() {
        return bytes.toString(UTF_8).lines().toList();
    }

    @Test
    void shouldShowEverythingThatABackupLacks() {
        new Rows(out).addBackup(backup(List.of("billing")));

        assertEquals("""
                cluster   8b6c14b8  1 topic, 1 group, 3.0 GiB
                points    2026-03-01T12:03:00.120Z to 2026-03-01T12:04:00.120Z, kept for 7d
                complete  not yet: the first copy is unfinished
                topics    audit
                groups    billing
                excluded  metrics.*
                behind    audit-2, since 2026-03-01T12:03:59.120Z: offline
                behind    the groups' offsets, in the first copy: unreadable
                deleted   orders, last seen 2026-03-01T12:04:00Z
                gap       audit-2, offsets 5 to 9: deleted before they were copied
                DAMAGED   the last point may need a missing or corrupt object; run 'tidemark backup verify'
                """.lines().toList(), lines());
    }

    @Test
    void shouldWriteEveryFieldAsJson() {
        assertEquals("""
                {"clusterId":"8b6c14b8","location":"/backup/8b6c14b8","sizeBytes":3221225472,"keepMs":604800000,\
                "firstPoint":"2026-03-01T12:03:00.120Z","lastPoint":"2026-03-01T12:04:00.120Z","completeUpTo":null,\
                "topics":["audit"],"groups":[],"excluded":["metrics.*"],\
                "deleted":[{"topic":"orders","lastPoint":"2026-03-01T12:04:00Z"}],\
                "behind":[{"topic":"audit","partition":2,"completeUpTo":"2026-03-01T12:03:59.120Z","reason":"offline"},\
                {"topic":null,"partition":null,"completeUpTo":null,"reason":"unreadable"}],\
                "gaps":[{"topic":"audit","partition":2,"fromOffset":5,"toOffset":10,"cause":"DELETED_BEFORE_COPY"}],\
                "damaged":true}""", JsonText.of(json -> BackupJson.write(json, backup(List.of()))));
    }

    @ParameterizedTest
    @ValueSource(ints = {Rows.SHOWN_MAX, Rows.SHOWN_MAX + 1})
    void shouldCutALongListOnlyInText(int count) {
        List<String> names =
                IntStream.rangeClosed(1, count).mapToObj(i -> "g" + i).toList();
        String last = count > Rows.SHOWN_MAX ? "and 1 more; --json lists all" : "g" + count;

        new Rows(out).addNames("groups", names);
        new Rows(out).addEach("group", names, name -> name);

        assertTrue(lines().get(0).endsWith(last), lines().get(0));
        assertEquals("group     " + last, lines().get(count));
        assertTrue(JsonText.of(json -> BackupJson.write(json, backup(names))).contains("\"g" + count + "\"]"));
    }

    @Test
    void shouldKeepANameFromControllingTheTerminal() {
        new Rows(out).addNames("groups", List.of("a\033[2J\nb"));

        assertEquals(1, lines().size());
        assertFalse(lines().get(0).contains("\033"));
    }

    @Test
    void shouldShowProgressOnlyForLongWork() {
        AtomicLong nowNs = new AtomicLong();
        ProgressLines progress = new ProgressLines(out, "copied", nowNs::get);

        nowNs.set(ProgressLines.INTERVAL_NS - 1);
        progress.update(1 << 20, 9 << 20);
        nowNs.incrementAndGet();
        progress.update(2 << 20, 9 << 20);
        progress.update(3 << 20, 9 << 20);

        assertEquals(List.of("copied 2.0 MiB of about 9.0 MiB"), lines());
    }
}
