package io.tidemark.migration;

import java.util.Objects;
import java.util.function.Consumer;

/** Options of an operation that writes metadata. Immutable. */
public final class MigrationOptions {
    private final boolean dryRun;
    private final Consumer<String> progress;

    private MigrationOptions(boolean dryRun, Consumer<String> progress) {
        this.dryRun = dryRun;
        this.progress = Objects.requireNonNull(progress, "progress");
    }

    /** {@return options that write and report no progress} */
    public static MigrationOptions defaults() {
        return new MigrationOptions(false, line -> {});
    }

    /**
     * Selects a dry run, which checks the preconditions and writes nothing.
     *
     * @param value true for a dry run
     * @return the changed copy
     */
    public MigrationOptions withDryRun(boolean value) {
        return new MigrationOptions(value, progress);
    }

    /**
     * Sets the receiver of progress messages.
     *
     * @param listener receives lines for an operator, on the calling thread
     * @return the changed copy
     */
    public MigrationOptions withProgress(Consumer<String> listener) {
        return new MigrationOptions(dryRun, listener);
    }

    /** {@return whether this is a dry run} */
    public boolean dryRun() {
        return dryRun;
    }

    void report(String line) {
        progress.accept(line);
    }
}
