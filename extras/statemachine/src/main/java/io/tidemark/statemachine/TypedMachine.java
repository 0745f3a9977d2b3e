package io.tidemark.statemachine;

import io.tidemark.client.ValueCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Presents the application's machine, with its codecs, as a machine of bytes. */
final class TypedMachine<C, R> implements PersistentStateMachine<byte[], byte[]> {
    private final StateMachine<C, R> machine;
    private final ValueCodec<C> commands;
    private final ValueCodec<R> results;

    private final AtomicBoolean busy = new AtomicBoolean();

    // Apply thread only.
    private long changes;

    TypedMachine(StateMachine<C, R> machine, ValueCodec<C> commands, ValueCodec<R> results) {
        this.machine = Objects.requireNonNull(machine, "machine");
        this.commands = Objects.requireNonNull(commands, "commands");
        this.results = Objects.requireNonNull(results, "results");
    }

    /** Returns whether the apply thread is inside one of the machine's methods. */
    boolean isBusy() {
        return busy.getOpaque();
    }

    boolean isPersistent() {
        return machine instanceof PersistentStateMachine;
    }

    /** Returns the number of commands and restores so far. */
    long changes() {
        return changes;
    }

    @Override
    public byte @Nullable [] open() throws IOException {
        busy.setOpaque(true);
        try {
            return machine instanceof PersistentStateMachine<C, R> persistent ? persistent.open() : null;
        } finally {
            busy.setOpaque(false);
        }
    }

    @Override
    public void checkpoint(byte[] token) throws IOException {
        busy.setOpaque(true);
        try {
            ((PersistentStateMachine<C, R>) machine).checkpoint(token);
        } finally {
            busy.setOpaque(false);
        }
    }

    @Override
    public int logicVersion() {
        return machine.logicVersion();
    }

    @Override
    public void onLogicVersion(int version) {
        busy.setOpaque(true);
        try {
            machine.onLogicVersion(version);
        } finally {
            busy.setOpaque(false);
        }
    }

    /** Also decodes the command, because one that cannot be decoded would stop every host. */
    byte[] encode(C command) {
        Objects.requireNonNull(command, "command");
        try {
            final byte[] bytes = commands.encode(command);
            Objects.requireNonNull(commands.decode(bytes), "the codec returned null");
            return bytes;
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException(
                    "the codec cannot encode and decode the command: class="
                            + command.getClass().getName() + ", cause=" + e,
                    e);
        }
    }

    void complete(CompletableFuture<R> future, byte @Nullable [] result) {
        try {
            future.complete(result == null ? null : results.decode(result));
        } catch (IOException | RuntimeException | Error e) {
            future.completeExceptionally(
                    new IllegalStateException("the command was applied, but the codec cannot decode its result", e));
        }
    }

    @Override
    public byte @Nullable [] apply(long offset, long timeMs, byte[] command) {
        changes++;
        busy.setOpaque(true);
        try {
            final R result = machine.apply(offset, timeMs, commands.decode(command));
            return result == null ? null : results.encode(result);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            busy.setOpaque(false);
        }
    }

    @Override
    public Snapshot snapshot() {
        busy.setOpaque(true);
        try {
            return machine.snapshot();
        } finally {
            busy.setOpaque(false);
        }
    }

    @Override
    public void restore(InputStream in) throws IOException {
        changes++;
        busy.setOpaque(true);
        try {
            machine.restore(in);
        } finally {
            busy.setOpaque(false);
        }
    }
}
