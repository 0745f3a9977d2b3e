package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.zookeeper.server.ExitCode;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog.DatadirException;

/** Why a member stopped, and what the operator should do. */
final class MemberFailure {
    /** Java reports no error number, and these texts may be translated, so the free space is checked too. */
    private static final Pattern NO_SPACE = Pattern.compile("(?i)no space left|not enough space|quota exceeded");

    private static final Pattern NO_DESCRIPTOR = Pattern.compile("(?i)too many open files");
    private static final long FULL_BYTES = 64 * 1024;
    private static final int CAUSES_MAX = 16;

    private MemberFailure() {}

    /** Returns whether the disk is full, or has rejected a write or an fsync that it may accept later. */
    static boolean isDiskFault(Throwable failure, Path directory) {
        return isFullDisk(failure, directory)
                || (has(failure, MemberFiles.WriteFailure.class) && MemberDirectory.isWritable(directory));
    }

    private static boolean isFullDisk(Throwable failure, Path directory) {
        Path existing = directory.toAbsolutePath();
        while (!existing.toFile().exists() && existing.getParent() != null) {
            existing = existing.getParent();
        }
        return says(failure, NO_SPACE)
                || (has(failure, MemberFiles.WriteFailure.class)
                        && existing.toFile().getUsableSpace() < FULL_BYTES);
    }

    /** Returns whether the member lacked memory, a file descriptor or a port. Its files are then intact. */
    static boolean isShortage(Throwable failure) {
        return has(failure, OutOfMemoryError.class)
                || has(failure, MemberAddresses.CannotListen.class)
                || lacksElectionPort(failure)
                || says(failure, NO_DESCRIPTOR);
    }

    private static boolean lacksElectionPort(Throwable failure) {
        return failure instanceof MemberThreads.ExitRequest exit
                && exit.code() == ExitCode.UNABLE_TO_BIND_QUORUM_PORT.getValue();
    }

    private static boolean says(Throwable failure, Pattern text) {
        return causes(failure).stream()
                .anyMatch(cause -> cause instanceof IOException
                        && text.matcher(String.valueOf(cause.getMessage())).find());
    }

    static String explain(Throwable failure, Path directory) {
        if (failure instanceof CoordinationException || failure instanceof IllegalArgumentException) {
            return String.valueOf(failure.getMessage());
        }
        List<Throwable> causes = causes(failure);
        return causes.get(causes.size() - 1) + "; " + advice(failure, directory);
    }

    private static String advice(Throwable failure, Path directory) {
        if (has(failure, OutOfMemoryError.class)) {
            return "the JVM ran out of memory or threads; raise its limit if that recurs. The files are intact";
        }
        if (says(failure, NO_DESCRIPTOR)) {
            return "the process has too many open files; raise its limit if that recurs. The files are intact";
        }
        if (has(failure, LinkageError.class)) {
            return "the server needs ZooKeeper 3.8 or 3.9, io.dropwizard.metrics:metrics-core and"
                    + " org.xerial.snappy:snappy-java on the class path";
        }
        if (isFullDisk(failure, directory)) {
            return "the disk is full; free some space and start the broker again. Keep the member's directory";
        }
        if (has(failure, MemberFiles.WriteFailure.class)
                || has(failure, FileSystemException.class)
                || has(failure, FileNotFoundException.class)
                || has(failure, DatadirException.class)) {
            return "the directory cannot be read or written; check the disk, the permissions and the limit on open"
                    + " files, and restart the broker. Keep the member's directory";
        }
        if (has(failure, MemberFiles.Corrupt.class)) {
            return "the member's files are corrupt. If a majority of the members runs without this one, move the"
                    + " directory away, and the member copies their data. Otherwise keep it: it may be the last copy";
        }
        if (lacksElectionPort(failure)) {
            return "the election port cannot be bound; check that it is free and that this host has its address";
        }
        return "restart the broker, and keep the member's directory. The logger org.apache.zookeeper has the details";
    }

    private static boolean has(Throwable failure, Class<? extends Throwable> type) {
        return causes(failure).stream().anyMatch(type::isInstance);
    }

    private static List<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
    }
}
