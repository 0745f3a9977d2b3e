package io.tidemark.tools.log;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.tools.cli.SafeText;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Function;

/** Finds the files that an earlier copy has left in a log's directory, and says that they are left out. */
record StaleNotice(PrintStream err) implements Function<Path, Set<Path>> {
    @Override
    public Set<Path> apply(Path logDirectory) {
        Set<Path> stale;
        try {
            stale = Log.staleFiles(logDirectory);
        } catch (StorageException | IllegalStateException e) {
            // The command reports a damaged log itself.
            return Set.of();
        }
        // Without a stale segment, each file is harmless and gets its usual finding.
        if (stale.stream().noneMatch(file -> file.toString().endsWith(".log"))) {
            return Set.of();
        }
        err.println(SafeText.escape("ignoring the files that an earlier copy has left: directory=" + logDirectory
                + ", files=" + stale.size() + "; the next open of the log removes them"));
        return stale;
    }
}
