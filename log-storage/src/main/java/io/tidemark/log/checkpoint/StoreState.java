package io.tidemark.log.checkpoint;

import io.tidemark.log.LogFeature;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The persisted state of a data directory, stored as {@code name=value} lines.
 *
 * @param run number of the last run that wrote something, {@link #NO_RUN} when that was not counted
 * @param incarnation the latest incarnation, or -1 if there was none
 * @param intactSince oldest incarnation since which nothing that was appended can have been lost, -1 when none began
 * @param storedSince oldest incarnation since which nothing that was flushed can have been lost, at most {@code
 *     intactSince}; -1 when none began, or when any log may have lost flushed records since
 * @param lossPossible whether any log may have lost something since the last incarnation began
 * @param machineEnded whether the machine stopped since the last clean shutdown, so that a log without a {@link
 *     RecoveredMarker} was not recovered from that yet
 * @param bootId boot at which the directory was last used
 * @param mountId mount on which it was last used
 * @param controllerEpoch highest one seen, -1 when none was
 * @param clock the last reading of the store's clock
 * @param copy identifies a restored copy
 * @param recordsImports whether every run since the directory had no logs has recorded its imports for {@link
 *     SegmentGaps}. A release that does not record them drops this field
 * @param lostLogs the logs of a broker that may have lost records, flushed or not, until the cluster knows of that. The
 *     other fields describe the other logs
 * @param failedLogs those of the {@code lostLogs} in which only a write or fsync has failed, so that they can lack only
 *     unflushed records. A release that does not know this field drops it
 * @param features what a release must know to open the directory, in the order of their declaration
 */
public record StoreState(
        long run,
        long incarnation,
        long intactSince,
        long storedSince,
        boolean lossPossible,
        boolean machineEnded,
        String bootId,
        String mountId,
        long controllerEpoch,
        ClockCheckpoint clock,
        CopyEvidence copy,
        boolean recordsImports,
        List<String> lostLogs,
        List<String> failedLogs,
        Set<LogFeature> features) {
    /** Represents a run of a version that did not count its runs. */
    public static final long NO_RUN = -1;
    /** A directory that was never used. */
    public static final StoreState NEW = new StoreState(
            NO_RUN,
            -1,
            -1,
            -1,
            false,
            false,
            "",
            "",
            -1,
            ClockCheckpoint.NEW,
            CopyEvidence.NONE,
            false,
            List.of(),
            List.of(),
            Set.of());

    /**
     * Returns whether the page cache has survived since the directory was last used.
     *
     * @return false when either changed or is not known
     */
    public boolean isSameMachine(String boot, String mount) {
        return !boot.isEmpty() && !mount.isEmpty() && boot.equals(bootId) && mount.equals(mountId);
    }

    public StoreState with(ClockCheckpoint note) {
        return with(run, controllerEpoch, note, features);
    }

    /** The state after any log may have lost records, flushed or not. */
    public StoreState withLoss() {
        return withLosses(-1, true, List.of(), List.of());
    }

    /** The state after these logs may have lost records, flushed or not. */
    public StoreState withLostLogs(List<String> names) {
        final List<String> lost =
                Stream.concat(lostLogs.stream(), names.stream()).distinct().toList();
        return withLosses(storedSince, lossPossible, lost, without(failedLogs, names));
    }

    /** The state after a write or fsync of a log has failed. That does not undo an earlier loss. */
    public StoreState withFailedLog(String name) {
        return lostLogs.contains(name)
                ? this
                : withLosses(storedSince, lossPossible, with(lostLogs, name), with(failedLogs, name));
    }

    /** The state after the cluster has learned what a log may have lost, or it has turned out to be complete. */
    public StoreState withoutLostLog(String name) {
        final List<String> names = List.of(name);
        return withLosses(storedSince, lossPossible, without(lostLogs, names), without(failedLogs, names));
    }

    private static List<String> with(List<String> names, String added) {
        return Stream.concat(names.stream(), Stream.of(added)).toList();
    }

    private static List<String> without(List<String> names, List<String> removed) {
        return names.stream().filter(name -> !removed.contains(name)).toList();
    }

    private StoreState withLosses(long stored, boolean isLossPossible, List<String> lost, List<String> failed) {
        return new StoreState(
                run,
                incarnation,
                intactSince,
                stored,
                isLossPossible,
                machineEnded,
                bootId,
                mountId,
                controllerEpoch,
                clock,
                copy,
                recordsImports,
                lost,
                failed,
                features);
    }

    /** Returns the run from which every run, the next one included, keeps the bounds files of its logs up to date. */
    public long boundsSince() {
        return copy.boundsSince() < 0 ? run + 1 : copy.boundsSince();
    }

    /** The same state under the next run number. */
    public StoreState withNextRun() {
        return with(run + 1, controllerEpoch, clock, features);
    }

    /** The state after a controller epoch was seen. */
    public StoreState withControllerEpoch(long epoch) {
        return with(run, epoch, clock, features);
    }

    /** The state of a directory that uses a feature. */
    public StoreState with(LogFeature feature) {
        return with(run, controllerEpoch, clock, FeatureList.of(each -> each == feature || features.contains(each)));
    }

    /** The state of a directory that does not use a feature. */
    public StoreState without(LogFeature feature) {
        return with(run, controllerEpoch, clock, FeatureList.of(each -> each != feature && features.contains(each)));
    }

    private StoreState with(long newRun, long epoch, ClockCheckpoint note, Set<LogFeature> used) {
        return new StoreState(
                newRun,
                incarnation,
                intactSince,
                storedSince,
                lossPossible,
                machineEnded,
                bootId,
                mountId,
                epoch,
                note,
                copy,
                recordsImports,
                lostLogs,
                failedLogs,
                used);
    }

    /**
     * Returns the lines after the version and the features. A release that does not know {@code lostLogs} must distrust
     * every log, so the fields that it reads say that.
     */
    String encode() {
        return lostLogs.isEmpty()
                ? encodeFields()
                : withLoss().encodeFields() + "lostLogs=" + String.join(",", lostLogs) + "\notherLogsStoredSince="
                        + storedSince + "\notherLogsLossPossible=" + lossPossible + "\n"
                        + (failedLogs.isEmpty() ? "" : "failedLogs=" + String.join(",", failedLogs) + "\n");
    }

    private String encodeFields() {
        return "run=" + run + "\nincarnation=" + incarnation + "\nintactSince=" + intactSince
                + "\nstoredSince="
                + storedSince + "\nlossPossible="
                + lossPossible + "\nmachineEnded=" + machineEnded + "\nbootId=" + bootId + "\nmountId=" + mountId
                + "\ncontrollerEpoch="
                + controllerEpoch + "\ntimeMs=" + clock.timeMs() + "\nnanoTime=" + clock.nanoTime() + "\nwallClock="
                + clock.wallClock().encode() + "\nfilesPlacedMs=" + copy.filesPlacedMs() + "\ncopiedAt="
                + copy.copiedAt() + "\nrecordsImports=" + recordsImports + "\n"
                + (copy.bornMs() == 0 ? "" : "bornMs=" + copy.bornMs() + "\n")
                + (copy.boundsSince() < 0 ? "" : "manifestsSince=" + copy.boundsSince() + "\n");
    }

    /**
     * Parses the text of the file.
     *
     * @return the state; null when anything is missing or wrong
     */
    static @Nullable StoreState parse(String text, Set<LogFeature> features) {
        final Map<String, String> values = new HashMap<>();
        for (final String line : text.split("\n", -1)) {
            final int equals = line.indexOf('=');
            if (equals > 0) {
                values.put(line.substring(0, equals), line.substring(equals + 1));
            }
        }
        final String lost = values.getOrDefault("lostLogs", "");
        final String boot = values.get("bootId");
        final String mount = values.get("mountId");
        final String loss = values.get(lost.isEmpty() ? "lossPossible" : "otherLogsLossPossible");
        final String ended = values.get("machineEnded");
        if (!values.getOrDefault("version", "").matches("[12]")
                || boot == null
                || mount == null
                || loss == null
                || ended == null) {
            return null;
        }
        try {
            return new StoreState(
                    Long.parseLong(values.getOrDefault("run", String.valueOf(NO_RUN))),
                    Long.parseLong(values.getOrDefault("incarnation", "")),
                    Long.parseLong(values.getOrDefault("intactSince", "")),
                    Long.parseLong(values.getOrDefault(lost.isEmpty() ? "storedSince" : "otherLogsStoredSince", "-1")),
                    Boolean.parseBoolean(loss),
                    Boolean.parseBoolean(ended),
                    boot,
                    mount,
                    Long.parseLong(values.getOrDefault("controllerEpoch", "")),
                    new ClockCheckpoint(
                            Long.parseLong(values.getOrDefault("timeMs", "0")),
                            Long.parseLong(values.getOrDefault("nanoTime", "0")),
                            WallClockHistory.parse(values.getOrDefault("wallClock", ""))),
                    new CopyEvidence(
                            Long.parseLong(values.getOrDefault("filesPlacedMs", "0")),
                            Long.parseLong(values.getOrDefault("bornMs", "0")),
                            Long.parseLong(values.getOrDefault("copiedAt", "0")),
                            Long.parseLong(values.getOrDefault("manifestsSince", "-1"))),
                    Boolean.parseBoolean(values.get("recordsImports")),
                    names(lost),
                    names(values.getOrDefault("failedLogs", "")),
                    features);
        } catch (final NumberFormatException e) {
            return null;
        }
    }

    private static List<String> names(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    }
}
