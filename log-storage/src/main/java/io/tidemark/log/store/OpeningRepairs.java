package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.store.ClosedLog.Repair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The repairs that an open makes by itself, with their warnings, and the errors for those that it must not make. */
final class OpeningRepairs {
    private static final int LISTED_MAX = 10;

    private OpeningRepairs() {}

    static void prepare(ClosedStandaloneLog closed, LogConfig config, StoreContext host) throws IOException {
        final Path path = closed.logDir.directory();
        removeStaleFiles(closed, config.onCorruption());
        if (config.onCorruption() == OnCorruption.SALVAGE) {
            final ObjectStore remote = config.remote().store();
            if (!trySalvage(path, host, findings -> closed.salvage(Repair.ALL, findings, host.cleanup(), remote))) {
                // Readers need their positions to free the space for the rest.
                trySalvage(path, host, findings -> closed.positions().salvage(Repair.ALL, findings, closed.logStart()));
            }
        }
        if (!closed.fileSystem.isDirectory(path)) {
            final long start = closed.logStart();
            throw new CorruptLogException(
                    "the directory of the log is missing: directory=" + path + ", fromOffset=" + start + ", nextOffset="
                            + Math.max(start, closed.evidence().flushedOffset()) + " or more" + advice(closed));
        }
    }

    static void removeStaleFiles(ClosedLog closed, OnCorruption onDoubt) throws IOException {
        final Findings findings = new Findings();
        closed.removeStaleFiles(onDoubt, findings);
        final List<Path> renamed = findings.report(false).originals();
        if (!renamed.isEmpty()) {
            Warnings.ofLog("the log was copied over another copy of it, whose stale files were renamed: directory="
                    + closed.logDir.directory() + ", files=" + firstOf(renamed)
                    + "; delete them, and copy into an empty directory");
        }
    }

    private interface Salvage {
        boolean run(Findings findings) throws IOException;
    }

    /** Returns false if the salvage cannot finish, in which case the log opens as it would without one. */
    private static boolean trySalvage(Path path, StoreContext host, Salvage salvage) {
        final Findings findings = new Findings(host.reserve()::tryTake);
        try {
            if (salvage.run(findings)) {
                final SalvageReport report = findings.report(false);
                Warnings.ofLog("the log was corrupt and has been salvaged: directory=" + path + ", lostOffsets="
                        + report.lostOffsets() + describe(report) + ", problems=" + firstOf(report.problems())
                        + ", originals=" + firstOf(report.originals()));
                if (!report.hiddenTransactions().isEmpty()) {
                    Warnings.ofLog("intact records count as aborted, because their transaction's marker is lost:"
                            + " directory=" + path + ", transactions=" + firstOf(report.hiddenTransactions())
                            + "; tails skip them and compaction deletes them, and 'tidemark log dump --records'"
                            + " shows them until then");
                }
            }
            return true;
        } catch (final IOException | StorageException e) {
            Warnings.ofLog("the salvage of the log has not finished, so corrupt records stay unreadable: directory="
                    + path + ", cause=" + e + ", problems="
                    + firstOf(findings.report(true).problems())
                    + "; remove the cause, then close and open the log again");
            return false;
        }
    }

    /** Corruption in deleted records, or beside the records, need not wait for an operator. */
    static void repairOrReject(ClosedLog closed, CorruptLogException cause, StoreContext host) throws IOException {
        final Findings findings = new Findings();
        if (!closed.salvage(Repair.HARMLESS, findings, host.cleanup(), null)) {
            throw new CorruptLogException(problemOf(cause) + describe(findings.report(true)) + advice(closed), cause);
        }
        Warnings.ofLog("corrupt bytes that hold none of the log's records were removed: "
                + firstOf(findings.report(true).problems()));
    }

    static String problemOf(CorruptLogException error) {
        return String.valueOf(error.getMessage()).replace(Segment.ADVICE, "");
    }

    private static String describe(SalvageReport report) {
        final List<String> ranges = report.lostRanges().stream()
                .map(range -> range.fromOffset() + " to " + (range.nextValidOffset() - 1))
                .toList();
        return ranges.isEmpty() ? "" : "; missing offsets: " + firstOf(ranges);
    }

    private static String firstOf(List<?> items) {
        return items.size() <= LISTED_MAX
                ? items.toString()
                : items.subList(0, LISTED_MAX) + " and " + (items.size() - LISTED_MAX) + " more";
    }

    private static String advice(ClosedLog closed) {
        return (closed.origin.isCopy()
                        ? "; the log is an unchanged copy: repeat the copy into an empty directory (Log.backup or"
                                + " 'tidemark log backup' if the original is running), restore it from another backup,"
                        : "; the log is unchanged: restore it from a backup into an empty directory,")
                + " or keep its intact records with"
                + " 'tidemark log salvage "
                + closed.store.directory() + "' or Log.salvage";
    }
}
