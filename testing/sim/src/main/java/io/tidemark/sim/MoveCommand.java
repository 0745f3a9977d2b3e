package io.tidemark.sim;

import io.tidemark.metadata.move.LiveMove;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.MoveSteps;
import io.tidemark.metadata.move.Store;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One process of {@code tidemark metadata move}, with {@code --live}, {@code --dry-run} or {@code --abort}. */
final class MoveCommand extends SimProcess {
    final SimLinks links;
    final SimStore source;
    final SimStore target;
    private final SimCluster cluster;
    private final Store from;
    private final Store to;
    private int requests;
    private int interruptAt;
    private Runnable interruption = () -> {};
    private Runnable afterFailure = () -> {};
    private boolean hasEnded;
    private @Nullable Throwable failure;

    /** Prepares a move out of the usable store. */
    MoveCommand(SimCluster cluster) {
        this(cluster, cluster.store());
    }

    MoveCommand(SimCluster cluster, SimStore source) {
        super(
                cluster.world(),
                new SimMachine("operator"),
                "command" + (cluster.commands().size() + 1));
        this.cluster = cluster;
        this.source = source;
        this.target = cluster.otherThan(source);
        this.links = new SimLinks(this, cluster.stores());
        this.from = connect(source);
        this.to = connect(target);
        cluster.commands().add(this);
    }

    private Store connect(SimStore store) {
        return new Store(store.uri, links.connect(store), Runnable::run, millis -> {
            CompletableFuture<Long> due = new CompletableFuture<>();
            run(TimeUnit.MILLISECONDS.toNanos(millis), () -> due.complete(millis));
            return due;
        });
    }

    MoveCommand move() {
        return follow(newMove().run());
    }

    MoveCommand check() {
        return follow(newMove().check());
    }

    MoveCommand abort() {
        return follow(MoveSteps.abort(from, "the operator asked for it"));
    }

    private LiveMove newMove() {
        return new LiveMove(from, to, new SplittableRandom(world.random().nextLong()), this::trace);
    }

    private MoveCommand follow(CompletableFuture<?> outcome) {
        var unused = outcome.whenComplete((done, thrown) -> {
            Throwable cause = thrown == null ? null : MoveFailure.unwrap(thrown);
            hasEnded = true;
            failure = cause;
            trace(cause == null ? "succeeded" : "failed: " + cause.getMessage());
            if (cause != null && !(cause instanceof MoveFailure)) {
                cluster.oracle().failLater(new SimViolation("R-02", name + " threw: " + cause, cause));
            } else if (cause != null) {
                afterFailure.run();
            }
        });
        return this;
    }

    private void trace(String line) {
        world.trace().line(name + " " + line);
    }

    /** Runs an action once the nth request has been sent. That request arrives even if the action kills the process. */
    void atRequest(int nth, Runnable action) {
        interruptAt = nth;
        interruption = action;
    }

    void onFailure(Runnable action) {
        afterFailure = action;
    }

    void onRequest() {
        if (++requests == interruptAt) {
            trace("is interrupted at request " + requests);
            interruption.run();
        }
    }

    boolean isRunning() {
        return !hasEnded && !isDead();
    }

    boolean hasSucceeded() {
        return hasEnded && failure == null;
    }

    @Override
    public String toString() {
        return name + ": source=" + source + ", requests=" + requests + ", ended=" + hasEnded + ", failure=" + failure;
    }
}
