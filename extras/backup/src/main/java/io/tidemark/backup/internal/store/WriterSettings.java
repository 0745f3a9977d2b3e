package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupDescription;
import io.tidemark.log.RemoteLog;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@code Backup.Builder}.
 *
 * @param keep null for the value that the backup has stored
 */
public record WriterSettings(
        String location,
        Duration interval,
        @Nullable Duration keep,
        List<Pattern> excluded,
        Path workDirectory,
        boolean copiesAgain,
        boolean isExclusive,
        RemoteLog.Progress progress,
        Consumer<BackupDescription> onPoint,
        WriterClock clock) {
    private static final int PATTERN_LENGTH_MAX = 10_000;

    /** Compiles the pattern of excluded topics. */
    public static Pattern pattern(String regex) {
        if (regex.length() > PATTERN_LENGTH_MAX) {
            throw new IllegalArgumentException("the pattern of excluded topics is too long: length=" + regex.length()
                    + ", max=" + PATTERN_LENGTH_MAX + "; give several patterns");
        }
        try {
            return Pattern.compile(regex);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "the pattern of excluded topics is no regular expression: pattern=" + LogText.escape(regex)
                            + ", cause=" + e.getDescription() + "; write .* for any text, as in metrics.*",
                    e);
        }
    }

    public WriterSettings excluding(List<String> regexes) {
        final List<Pattern> patterns = regexes.stream().map(Pattern::compile).toList();
        return new WriterSettings(
                location, interval, keep, patterns, workDirectory, copiesAgain, isExclusive, progress, onPoint, clock);
    }

    public boolean includes(String topic) {
        return excluded.stream().noneMatch(pattern -> pattern.matcher(topic).matches());
    }

    public long nowMs() {
        return clock.nowMs();
    }

    /** Returns how long the others wait for a silent writer. The minute covers the timeouts within a round. */
    public long leaseMs() {
        return 2 * interval.toMillis() + 60_000;
    }
}
