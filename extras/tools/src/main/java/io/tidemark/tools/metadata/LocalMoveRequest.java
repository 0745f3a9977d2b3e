package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.system.AtomicFile;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * Asks a running {@code tidemark broker} to move its {@code local:} store, which no other process can open. The request
 * and the result are files in the store's directory, so only a user who may change the store can move it.
 */
public record LocalMoveRequest(Path directory) {
    private static final String URI = "coordination";
    private static final String DRY_RUN = "dry.run";
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration PICKUP_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MOVE_TIMEOUT = Duration.ofMinutes(10);

    /** Waits for the broker's result. {@code security} has the names of {@link CoordinationSecurity#SETTINGS}. */
    void send(String uri, Map<String, String> security, boolean isDryRun) {
        Properties request = new Properties();
        security.forEach((name, value) -> request.setProperty(
                name,
                name.endsWith(".file") ? TextFiles.path(value).toAbsolutePath().toString() : value));
        request.setProperty(URI, uri);
        request.setProperty(DRY_RUN, Boolean.toString(isDryRun));
        StringWriter text = new StringWriter();
        try {
            request.store(text, null);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        LocalFiles.delete(result());
        AtomicFile.write(request(), text.toString().getBytes(UTF_8));
        try {
            Machine.await(
                    "the broker to take the request",
                    PICKUP_TIMEOUT,
                    () -> !LocalFiles.isReadable(request()),
                    () -> "run this command as the user of 'tidemark broker'; an application that embeds the broker"
                            + " calls Broker.moveCoordination instead");
        } finally {
            LocalFiles.delete(request());
        }
        Machine.await(
                "the broker to finish the move",
                MOVE_TIMEOUT,
                () -> LocalFiles.isReadable(result()),
                () -> "see its log, and run the command again");
        String problem = new String(LocalFiles.read(result(), "broker's result", "see its log"), UTF_8);
        LocalFiles.delete(result());
        if (!problem.isEmpty()) {
            throw new CommandFailure(problem);
        }
    }

    /** Runs the requests until the broker has left the local store, or the thread is interrupted. */
    public void serve(Broker broker) {
        // A command that was killed must not start a move at some later start of the broker.
        LocalFiles.delete(request());
        while (broker.coordination().startsWith("local:")
                && !Thread.currentThread().isInterrupted()) {
            if (LocalFiles.isReadable(request())) {
                AtomicFile.write(result(), run(broker).getBytes(UTF_8));
            }
            Machine.park(POLL.toNanos());
        }
    }

    private String run(Broker broker) {
        try {
            Map<String, String> settings = new TreeMap<>();
            try {
                Properties request = TextFiles.properties(request(), "--from");
                request.stringPropertyNames().forEach(name -> settings.put(name, request.getProperty(name)));
            } finally {
                LocalFiles.delete(request());
            }
            String uri = String.valueOf(settings.remove(URI));
            if (Boolean.parseBoolean(settings.remove(DRY_RUN))) {
                broker.checkCoordination(uri, CoordinationSecurity.from(settings));
            } else {
                broker.moveCoordination(uri, CoordinationSecurity.from(settings));
            }
            return "";
        } catch (RuntimeException failed) {
            return String.valueOf(failed.getMessage());
        }
    }

    private Path request() {
        return directory.resolve("move.request");
    }

    private Path result() {
        return directory.resolve("move.result");
    }
}
