package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The metadata and checkpoints of a data directory. Maps are keyed by partition directory name.
 *
 * @param isClean whether the last shutdown was clean
 * @param isOurs whether Tidemark, and not only Kafka, has used the directory
 * @param unrecovered logs that still need recovery from an earlier unclean shutdown
 * @param closedSizes each log's total segment size in bytes when it was closed
 */
record DirectoryState(
        boolean isClean,
        boolean isOurs,
        Set<String> unrecovered,
        Map<String, Long> closedSizes,
        Map<String, Long> recoveryPoints,
        Map<String, Long> highWatermarks,
        Map<String, Long> logStarts) {
    /** Holds the directory, cluster and broker ids. */
    static final String META = "meta.properties";
    /** Holds the broker's incarnation and related state. */
    static final String STATE = "tidemark.properties";
    /** Exists only after a clean shutdown. */
    static final String CLEAN_STOP = "tidemark.clean-stop";
    /** Holds the offset up to which each log is durable. */
    static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
    /** A checksummed copy, authoritative once Tidemark has used the directory. */
    static final String OWN_RECOVERY_POINTS = "tidemark.recovery-points";

    static final String HIGH_WATERMARKS = "replication-offset-checkpoint";
    static final String LOG_STARTS = "log-start-offset-checkpoint";
    /** A checksummed copy, authoritative once Tidemark has used the directory. */
    static final String OWN_LOG_STARTS = "tidemark.log-starts";

    static final String POSITIONS = "tidemark.positions";
    static final List<String> FEATURES = List.of("archive", "transactions");

    private static final String KAFKA_CLEAN_STOP = ".kafka_cleanshutdown";

    static DirectoryState read(Path directory, Consumer<Finding> findings) throws IOException {
        Reader reader = new Reader(directory, findings);
        reader.checkIdentity();
        reader.checkPositions();
        boolean isOurs = Files.exists(directory.resolve(STATE));
        Set<String> unrecovered = reader.unrecovered(reader.lastProcess());
        Map<String, Long> logStarts = reader.offsets(LOG_STARTS, false);
        if (isOurs) {
            logStarts = reader.ownLogStarts(logStarts);
        }
        Map<String, Long> recoveryPoints = reader.offsets(RECOVERY_POINTS, false);
        reader.checkOwnRecoveryPoints(recoveryPoints);
        DirectoryState state = new DirectoryState(
                unrecovered != null || Files.exists(directory.resolve(KAFKA_CLEAN_STOP)),
                isOurs,
                unrecovered == null ? Set.of() : unrecovered,
                unrecovered == null ? Map.of() : reader.closedSizes(),
                recoveryPoints,
                reader.offsets(HIGH_WATERMARKS, false),
                logStarts);
        return BroughtLogs.applyTo(BroughtLogs.withLateStarts(state, directory), directory);
    }

    /** Checks the positions of a named log, which are in its own directory. */
    static void checkPositions(Path directory, Consumer<Finding> findings) throws IOException {
        new Reader(directory, findings).checkPositions();
    }

    /** Returns the name of the authoritative log start offset checkpoint. */
    String logStartsName() {
        return isOurs ? OWN_LOG_STARTS : LOG_STARTS;
    }

    /** Returns the shutdown state of the log with this directory name. */
    StopState stopOf(String name) {
        return new StopState(
                isClean && !unrecovered.contains(name),
                recoveryPoints.getOrDefault(name, -1L),
                closedSizes.getOrDefault(name, 0L),
                logStarts.getOrDefault(name, 0L));
    }

    /**
     * The values that a clean shutdown marker must match.
     *
     * @param incarnation the latest incarnation, or -1
     * @param run the latest run that wrote data, or -1 if runs were not counted
     */
    private record BrokerProcess(long incarnation, long run) {}

    private record Reader(Path directory, Consumer<Finding> findings) {
        private static final String SIZE = "sizeBytes.";
        private static final String RESTORE =
                "restore the file; otherwise run 'tidemark log salvage' on a standalone log, or move a broker's"
                        + " directory aside if other replicas have all its logs";
        private static final String LATER_RELEASE = "verify it with the release that wrote it or a later one";
        private static final String MARKER_ADVICE = "nothing is lost: the next start recovers all logs";
        private static final String HINT =
                "delete the file while the broker is stopped: it is only a hint, and the next start " + "rewrites it";
        private static final String STARTS_ADVICE =
                "restore the file, or delete it: deleted records in the first segment will reappear";
        private static final String POINTS_ADVICE =
                "delete the file while the broker is stopped: the next start reads " + RECOVERY_POINTS;
        private static final List<String> CHECKPOINT_FIELDS = List.of("topic", "partition", "offset");

        void report(String name, long position, String what, String advice) {
            findings.accept(new Finding(directory.resolve(name), position, what, advice));
        }

        void checkPositions() throws IOException {
            String what = "reader positions are corrupt";
            String advice = "restore the file, or delete it to remove all positions";
            String text = readChecksummed(POSITIONS, what, advice);
            if (text == null) {
                return;
            }
            new FieldCheck(directory.resolve(POSITIONS), text, what, advice, findings)
                    .require("version", "1", "1"::equals);
            for (SmallFiles.Line line : SmallFiles.lines(text)) {
                if (line.position() > 0 && !line.text().matches("position\\.[\\w.-]{1,249}=\\d{1,19}")) {
                    report(POSITIONS, line.position(), what + ": expected=position.<name>=<offset>", advice);
                }
            }
        }

        void checkIdentity() throws IOException {
            Path file = directory.resolve(META);
            String text = SmallFiles.read(file);
            if (text == null) {
                report(META, 0, "the directory's identity file is missing", RESTORE);
                return;
            }
            FieldCheck check = new FieldCheck(file, text, "identity is corrupt", RESTORE, findings)
                    .require("version", "0 or 1", Set.of("0", "1")::contains)
                    .allow("directory.id", "22 characters of base64url", id -> id.matches("[A-Za-z0-9_-]{22}"))
                    .allow("node.id", "a number from 0 to " + Integer.MAX_VALUE, DirectoryState::isNodeId)
                    .allow("cluster.id", "a name", name -> !name.isBlank());
            // Older Kafka releases write no directory id, and with ZooKeeper broker.id instead of node.id.
            if (Files.exists(directory.resolve(STATE)) || !(check.has("node.id") || check.has("broker.id"))) {
                check.require("directory.id", "22 characters of base64url", id -> true);
            }
            if (!check.has("broker.id") && check.has("cluster.id") != check.has("node.id")) {
                String missing = check.has("cluster.id") ? "node.id" : "cluster.id";
                check.report(missing, "it is missing; cluster.id and node.id must be set together");
            }
        }

        /** Returns null if the state file is missing or invalid. */
        @Nullable
        BrokerProcess lastProcess() throws IOException {
            String text = readChecksummed(STATE, "directory state is corrupt", RESTORE);
            if (text == null) {
                return null;
            }
            String numbers = "a number, -1 for none";
            new FieldCheck(
                            directory.resolve(STATE),
                            text,
                            "the directory uses a feature that this release does not know",
                            LATER_RELEASE,
                            findings)
                    .allow(
                            "features",
                            "some of " + FEATURES,
                            names -> FEATURES.containsAll(List.of(names.split(",", -1))));
            FieldCheck check =
                    new FieldCheck(directory.resolve(STATE), text, "directory state is invalid", RESTORE, findings);
            check.require(
                            "version",
                            "1, or 2 with features",
                            version -> version.equals("1") || (version.equals("2") && check.has("features")))
                    .require("incarnation", numbers, FieldCheck::isNumberOrNone)
                    .require("intactSince", numbers, FieldCheck::isNumberOrNone)
                    .require("lossPossible", "true or false", Set.of("true", "false")::contains)
                    .require("machineEnded", "true or false", Set.of("true", "false")::contains)
                    .require("bootId", "any text", id -> true)
                    .require("mountId", "any text", id -> true)
                    .require("controllerEpoch", numbers, FieldCheck::isNumberOrNone)
                    .allow("run", numbers, FieldCheck::isNumberOrNone)
                    .allow("storedSince", numbers, FieldCheck::isNumberOrNone)
                    .allow("timeMs", "a number", time -> SmallFiles.number(time) >= 0)
                    .allow("nanoTime", "a number with or without a sign", DirectoryState::isSigned)
                    .allow(
                            "wallClock",
                            "entries timeMs@time in ascending order of timeMs",
                            DirectoryState::isClockHistory);
            long incarnation = check.number("incarnation");
            if (check.isGood() && check.number("intactSince") > incarnation) {
                check.report(
                        "intactSince", "stored=" + check.number("intactSince") + ", above incarnation=" + incarnation);
            }
            if (check.isGood() && check.number("storedSince") > check.number("intactSince")) {
                check.report(
                        "storedSince",
                        "stored=" + check.number("storedSince") + ", above intactSince=" + check.number("intactSince"));
            }
            return check.isGood() ? new BrokerProcess(incarnation, check.number("run")) : null;
        }

        /** Reads a checksummed file. Returns null if it is missing or corrupt, and reports corruption. */
        private @Nullable String readChecksummed(String name, String what, String advice) throws IOException {
            Path file = directory.resolve(name);
            try {
                String text = SmallFiles.read(file);
                return text == null ? null : SmallFiles.verifyChecksum(file, text);
            } catch (InvalidLogException corrupt) {
                report(name, corrupt.position(), what + ": " + corrupt.what(), advice);
                return null;
            }
        }

        /** Returns the logs that the clean shutdown marker excludes, or null if the shutdown was unclean. */
        @Nullable
        Set<String> unrecovered(@Nullable BrokerProcess lastProcess) throws IOException {
            String text = readChecksummed(CLEAN_STOP, "clean shutdown marker is corrupt", MARKER_ADVICE);
            if (text == null) {
                return null;
            }
            FieldCheck check = new FieldCheck(
                            directory.resolve(CLEAN_STOP),
                            text,
                            "clean shutdown marker is invalid",
                            MARKER_ADVICE,
                            findings)
                    .require("version", "1", "1"::equals)
                    .require(
                            "incarnation",
                            "that of " + STATE + "=" + (lastProcess == null ? "none" : lastProcess.incarnation()),
                            value -> lastProcess != null && value.equals(String.valueOf(lastProcess.incarnation())));
            if (lastProcess != null && check.number("run") != lastProcess.run()) {
                check.report(
                        "run",
                        "stored=" + check.number("run") + ", expected=that of " + STATE + "=" + lastProcess.run());
            }
            Set<String> unrecovered = new HashSet<>();
            for (SmallFiles.Line line : SmallFiles.lines(text)) {
                int equals = line.text().indexOf('=');
                String value = line.text().substring(equals + 1);
                if (line.text().startsWith("unrecovered=")) {
                    unrecovered.add(value);
                    if (!Files.isDirectory(directory.resolve(value))) {
                        report(
                                CLEAN_STOP,
                                line.position(),
                                "clean shutdown marker lists a missing log: field=unrecovered, log=" + value,
                                Finding.LOST);
                    }
                }
            }
            return check.isGood() ? unrecovered : null;
        }

        /** Reads the log sizes from a clean shutdown marker that has been validated. */
        Map<String, Long> closedSizes() throws IOException {
            Map<String, Long> sizes = new TreeMap<>();
            String text = SmallFiles.read(directory.resolve(CLEAN_STOP));
            for (String line : text == null ? List.<String>of() : text.lines().toList()) {
                int equals = line.lastIndexOf('=');
                if (line.startsWith(SIZE)) {
                    sizes.put(line.substring(SIZE.length(), equals), SmallFiles.number(line.substring(equals + 1)));
                }
            }
            return sizes;
        }

        /** Reads Tidemark's log start offsets. Kafka's checkpoint must match them after a clean shutdown. */
        Map<String, Long> ownLogStarts(Map<String, Long> kafkaOffsets) throws IOException {
            Map<String, Long> own = offsets(OWN_LOG_STARTS, true);
            boolean isThere = Files.exists(directory.resolve(OWN_LOG_STARTS));
            boolean isClosed = Files.exists(directory.resolve(CLEAN_STOP));
            if (isClosed && !own.equals(kafkaOffsets) && (isThere || !kafkaOffsets.isEmpty())) {
                report(
                        LOG_STARTS,
                        0,
                        "log starts for Kafka's tools do not match " + OWN_LOG_STARTS + ": stored=" + kafkaOffsets
                                + ", expected=" + own,
                        "delete the file while the broker is stopped: Tidemark does not read it");
            }
            return own;
        }

        /** Tidemark's recovery points must be intact, and match Kafka's checkpoint after a clean shutdown. */
        void checkOwnRecoveryPoints(Map<String, Long> kafkaOffsets) throws IOException {
            Map<String, Long> own = offsets(OWN_RECOVERY_POINTS, true);
            if (!own.isEmpty() && Files.exists(directory.resolve(CLEAN_STOP)) && !own.equals(kafkaOffsets)) {
                report(
                        OWN_RECOVERY_POINTS,
                        0,
                        "recovery points do not match " + RECOVERY_POINTS + ": stored=" + own + ", expected="
                                + kafkaOffsets,
                        POINTS_ADVICE);
            }
        }

        private static String adviceOf(String name) {
            return switch (name) {
                case OWN_LOG_STARTS -> STARTS_ADVICE;
                case OWN_RECOVERY_POINTS -> POINTS_ADVICE;
                default -> HINT;
            };
        }

        Map<String, Long> offsets(String name, boolean hasChecksum) throws IOException {
            Map<String, Long> offsets = new TreeMap<>();
            Path file = directory.resolve(name);
            try {
                String text = SmallFiles.read(file);
                if (text == null) {
                    return offsets;
                }
                String content = hasChecksum ? SmallFiles.verifyChecksum(file, text) : text;
                for (SmallFiles.Entry entry : SmallFiles.entries(file, content, CHECKPOINT_FIELDS)) {
                    String log = entry.fields().get(0) + "-" + entry.fields().get(1);
                    if (offsets.put(log, entry.number(2)) != null) {
                        report(
                                name,
                                entry.position(),
                                "checkpoint lists a log twice: field=topic, log=" + log,
                                adviceOf(name));
                    }
                }
            } catch (InvalidLogException corrupt) {
                report(name, corrupt.position(), "checkpoint is corrupt: " + corrupt.what(), adviceOf(name));
            }
            return offsets;
        }
    }

    private static boolean isSigned(String text) {
        return text.matches("-?\\d{1,19}");
    }

    private static boolean isClockHistory(String text) {
        long before = 0;
        for (String entry : text.isEmpty() ? List.<String>of() : List.of(text.split(",", -1))) {
            int at = entry.indexOf('@');
            long timeMs = at < 0 ? -1 : SmallFiles.number(entry.substring(0, at));
            if (timeMs < before || !isSigned(entry.substring(at + 1))) {
                return false;
            }
            before = timeMs;
        }
        return true;
    }

    private static boolean isNodeId(String text) {
        long id = SmallFiles.number(text);
        return id >= 0 && id <= Integer.MAX_VALUE;
    }
}
