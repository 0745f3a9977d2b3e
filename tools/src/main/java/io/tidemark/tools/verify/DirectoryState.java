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
 * What the small files of a data folder say.
 *
 * @param isClean whether the last process that used the folder closed it
 * @param isOurs whether Tidemark used the folder, and not Kafka alone
 * @param unrecovered logs that were left by a stop before that one which was not clean
 * @param closedSizes bytes of the segments that each log was closed with, by partition folder
 * @param recoveryPoints by partition folder
 * @param highWatermarks by partition folder
 * @param logStarts by partition folder
 */
record DirectoryState(
        boolean isClean,
        boolean isOurs,
        Set<String> unrecovered,
        Map<String, Long> closedSizes,
        Map<String, Long> recoveryPoints,
        Map<String, Long> highWatermarks,
        Map<String, Long> logStarts) {
    /** Says whose the folder is. */
    static final String META = "meta.properties";
    /** Says what was seen in the folder's life. */
    static final String STATE = "tidemark.properties";
    /** There after a clean stop only. */
    static final String CLEAN_STOP = "tidemark.clean-stop";
    /** Per log, the end of what is on the disk. */
    static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
    /** The same with a checksum, which counts in a folder that Tidemark used. */
    static final String OWN_RECOVERY_POINTS = "tidemark.recovery-points";
    /** Per log, the high watermark. */
    static final String HIGH_WATERMARKS = "replication-offset-checkpoint";
    /** Per log, the first offset kept. */
    static final String LOG_STARTS = "log-start-offset-checkpoint";
    /** The same with a checksum, which counts in a folder that Tidemark used. */
    static final String OWN_LOG_STARTS = "tidemark.log-starts";

    private static final String KAFKA_CLEAN_STOP = ".kafka_cleanshutdown";

    /**
     * Reads the files of a folder.
     *
     * @param directory a data folder
     * @param findings receives what is wrong with them
     * @return what they say
     * @throws IOException if one cannot be read
     */
    static DirectoryState read(Path directory, Consumer<Finding> findings) throws IOException {
        Reader reader = new Reader(directory, findings);
        reader.checkIdentity();
        boolean isOurs = Files.exists(directory.resolve(STATE));
        Set<String> unrecovered = reader.unrecovered(reader.life());
        Map<String, Long> logStarts = reader.offsets(LOG_STARTS, false);
        if (isOurs) {
            logStarts = reader.ownLogStarts(logStarts);
        }
        Map<String, Long> recoveryPoints = reader.offsets(RECOVERY_POINTS, false);
        reader.checkOwnRecoveryPoints(recoveryPoints);
        return new DirectoryState(
                unrecovered != null || Files.exists(directory.resolve(KAFKA_CLEAN_STOP)),
                isOurs,
                unrecovered == null ? Set.of() : unrecovered,
                unrecovered == null ? Map.of() : reader.closedSizes(),
                recoveryPoints,
                reader.offsets(HIGH_WATERMARKS, false),
                logStarts);
    }

    /**
     * The file of log starts that is believed.
     *
     * @return its name
     */
    String logStartsName() {
        return isOurs ? OWN_LOG_STARTS : LOG_STARTS;
    }

    /**
     * How a log was left.
     *
     * @param name of its folder
     * @return its state
     */
    StopState stopOf(String name) {
        return new StopState(
                isClean && !unrecovered.contains(name),
                recoveryPoints.getOrDefault(name, -1L),
                closedSizes.getOrDefault(name, 0L),
                logStarts.getOrDefault(name, 0L));
    }

    /**
     * What a marker of a clean stop must name.
     *
     * @param incarnation the last one that began, -1 for none
     * @param run the last one that wrote something, -1 when runs were not counted
     */
    private record BrokerProcess(long incarnation, long run) {}

    /** Reads the files one by one. */
    private record Reader(Path directory, Consumer<Finding> findings) {
        private static final String SIZE = "sizeBytes.";
        private static final String RESTORE =
                "restore the file, or empty the folder and let the broker fetch its logs again";
        private static final String MARKER_ADVICE = "nothing is lost: the next start recovers all logs";
        private static final String HINT =
                "delete the file while the broker is stopped: it is a hint, the next start writes it anew";
        private static final String STARTS_ADVICE =
                "restore the file, or delete it: records that were deleted within a first segment come back";
        private static final String POINTS_ADVICE =
                "delete the file while the broker is stopped: the next start reads " + RECOVERY_POINTS;
        private static final List<String> CHECKPOINT_FIELDS = List.of("topic", "partition", "offset");

        void find(String name, long position, String what, String advice) {
            findings.accept(new Finding(directory.resolve(name), position, what, advice));
        }

        void checkIdentity() throws IOException {
            Path file = directory.resolve(META);
            String text = SmallFiles.read(file);
            if (text == null) {
                find(META, 0, "the file that says whose folder it is is missing", RESTORE);
                return;
            }
            FieldCheck check = new FieldCheck(file, text, "identity is damaged", RESTORE, findings)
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
                check.report(missing, "it is missing beside the other id that a broker binds a folder to");
            }
        }

        /** The last life of the folder; null if the file does not say. */
        @Nullable
        BrokerProcess life() throws IOException {
            String text = readSealed(STATE, "state of the folder is damaged", RESTORE);
            if (text == null) {
                return null;
            }
            String numbers = "a number, -1 for none";
            FieldCheck check = new FieldCheck(
                            directory.resolve(STATE), text, "state of the folder is impossible", RESTORE, findings)
                    .require("version", "1", "1"::equals)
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
                    .allow("wallClock", "entries timeMs@time whose first numbers grow", DirectoryState::isClockHistory);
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

        /** The lines of a sealed file; null if it is missing, or damaged, which is reported. */
        private @Nullable String readSealed(String name, String what, String advice) throws IOException {
            Path file = directory.resolve(name);
            try {
                String text = SmallFiles.read(file);
                return text == null ? null : SmallFiles.unsealed(file, text);
            } catch (InvalidLogException damaged) {
                find(name, damaged.position(), what + ": " + damaged.what(), advice);
                return null;
            }
        }

        /**
         * The logs that a clean stop did not vouch for; null if the last stop was not clean.
         *
         * @param life what the state of the folder says, null if nothing
         */
        @Nullable
        Set<String> unrecovered(@Nullable BrokerProcess life) throws IOException {
            String text = readSealed(CLEAN_STOP, "marker of a clean stop is damaged", MARKER_ADVICE);
            if (text == null) {
                return null;
            }
            FieldCheck check = new FieldCheck(
                            directory.resolve(CLEAN_STOP),
                            text,
                            "marker of a clean stop is not believed",
                            MARKER_ADVICE,
                            findings)
                    .require("version", "1", "1"::equals)
                    .require(
                            "incarnation",
                            "that of " + STATE + "=" + (life == null ? "none" : life.incarnation()),
                            value -> life != null && value.equals(String.valueOf(life.incarnation())));
            if (life != null && check.number("run") != life.run()) {
                check.report("run", "stored=" + check.number("run") + ", expected=that of " + STATE + "=" + life.run());
            }
            Set<String> unrecovered = new HashSet<>();
            for (SmallFiles.Line line : SmallFiles.lines(text)) {
                int equals = line.text().indexOf('=');
                String value = line.text().substring(equals + 1);
                if (line.text().startsWith("unrecovered=")) {
                    unrecovered.add(value);
                    if (!Files.isDirectory(directory.resolve(value))) {
                        find(
                                CLEAN_STOP,
                                line.position(),
                                "marker of a clean stop names a log that is not there: field=unrecovered, log=" + value,
                                Finding.LOST);
                    }
                }
            }
            return check.isGood() ? unrecovered : null;
        }

        /** The sizes in a marker of a clean stop that was found good. */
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

        /** What Tidemark's own file says of the log starts; Kafka's must say the same after a stop of Tidemark's. */
        Map<String, Long> ownLogStarts(Map<String, Long> kafkas) throws IOException {
            Map<String, Long> own = offsets(OWN_LOG_STARTS, true);
            boolean isThere = Files.exists(directory.resolve(OWN_LOG_STARTS));
            boolean isClosed = Files.exists(directory.resolve(CLEAN_STOP));
            if (isClosed && !own.equals(kafkas) && (isThere || !kafkas.isEmpty())) {
                find(
                        LOG_STARTS,
                        0,
                        "log starts for Kafka's tools are not those of " + OWN_LOG_STARTS + ": stored=" + kafkas
                                + ", expected=" + own,
                        "delete the file while the broker is stopped: Tidemark does not read it");
            }
            return own;
        }

        /** Tidemark's own file of the recovery points must be whole, and after a clean stop say what Kafka's does. */
        void checkOwnRecoveryPoints(Map<String, Long> kafkas) throws IOException {
            Map<String, Long> own = offsets(OWN_RECOVERY_POINTS, true);
            if (!own.isEmpty() && Files.exists(directory.resolve(CLEAN_STOP)) && !own.equals(kafkas)) {
                find(
                        OWN_RECOVERY_POINTS,
                        0,
                        "recovery points are not those of " + RECOVERY_POINTS + ": stored=" + own + ", expected="
                                + kafkas,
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

        /** What a checkpoint says. */
        Map<String, Long> offsets(String name, boolean isSealed) throws IOException {
            Map<String, Long> offsets = new TreeMap<>();
            Path file = directory.resolve(name);
            try {
                String text = SmallFiles.read(file);
                if (text == null) {
                    return offsets;
                }
                String content = isSealed ? SmallFiles.unsealed(file, text) : text;
                for (SmallFiles.Entry entry : SmallFiles.entries(file, content, CHECKPOINT_FIELDS)) {
                    String log = entry.fields().get(0) + "-" + entry.fields().get(1);
                    if (offsets.put(log, entry.number(2)) != null) {
                        find(
                                name,
                                entry.position(),
                                "checkpoint names a log twice: field=topic, log=" + log,
                                adviceOf(name));
                    }
                }
            } catch (InvalidLogException damaged) {
                find(name, damaged.position(), "checkpoint is damaged: " + damaged.what(), adviceOf(name));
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
