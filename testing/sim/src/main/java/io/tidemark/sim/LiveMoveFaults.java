package io.tidemark.sim;

import io.tidemark.sim.Fault.Kind;
import io.tidemark.sim.MoveRules.Phase;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Live moves to the other coordination store, by commands that fail in various ways. Most phases last only a few
 * requests, so each move also brings faults of its own, which wait for a phase to start.
 */
final class LiveMoveFaults implements FaultFamily {
    /** About the number of requests up to the opening. */
    private static final int REQUESTS = 45;

    /** About the number of transactions that a move sends to each store. */
    private static final int WRITES = 5;

    private static final int REPEATS_MAX = 5;
    private static final long REPEAT_NS = 700_000_000L;

    private static final List<Kind> OUTAGES =
            List.of(Kind.COORDINATION_DOWN, Kind.COORDINATION_SILENT, Kind.COORDINATION_ALL_DOWN);
    private static final List<Kind> ANY = Arrays.stream(Kind.values())
            .filter(kind -> kind.family() != Fault.Family.LIVE_MOVE && kind != Kind.ROLL_BACK_STORE)
            .toList();

    private final SimCluster cluster;
    private final Nemesis nemesis;
    private final List<Waiting> waiting = new ArrayList<>();

    private record Waiting(Phase phase, Runnable inject) {}

    LiveMoveFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
        cluster.oracle().moves().onPhase(this::entered);
    }

    private void entered(Phase phase) {
        waiting.stream().filter(each -> each.phase() == phase).findFirst().ifPresent(due -> {
            waiting.remove(due);
            nemesis.later(0, due.inject());
        });
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        SplittableRandom random = new SplittableRandom(fault.atNs());
        MoveCommand command = new MoveCommand(cluster);
        int nth = 1 + random.nextInt(REQUESTS);
        switch (fault.kind()) {
            case LIVE_MOVE_KILLED -> command.atRequest(nth, () -> kill(command, fault));
            case LIVE_MOVE_TWICE -> command.atRequest(nth, () -> overtake(command, fault, MoveCommand::move));
            case LIVE_MOVE_ABORTED -> command.atRequest(nth, () -> overtake(command, fault, MoveCommand::abort));
            case LIVE_MOVE_CHECKED -> command.atRequest(nth / 2, () -> overtake(command, fault, MoveCommand::check));
            case LIVE_MOVE_DELAYED -> loseWrite(command, fault, random);
            default -> {}
        }
        for (Phase phase : Phase.values()) {
            if (phase != Phase.NONE && random.nextBoolean()) {
                SplittableRandom own = random.split();
                waiting.add(new Waiting(phase, () -> disturb(fault, own)));
            }
        }
        move(command, random.nextInt(REPEATS_MAX + 1));
        return true;
    }

    /** The operator repeats a command that fails. */
    private void move(MoveCommand command, int repeats) {
        if (repeats > 0) {
            command.onFailure(() ->
                    nemesis.later(REPEAT_NS, () -> move(new MoveCommand(cluster, command.source), repeats - 1)));
        }
        command.move();
    }

    /** The operator repeats the command, aborts the move or does nothing. */
    private void kill(MoveCommand command, Fault fault) {
        command.die();
        nemesis.reached("live move command killed");
        nemesis.later(fault.durationNs(), () -> {
            switch (fault.number() % 3) {
                case 0 -> new MoveCommand(cluster, command.source).move();
                case 1 -> new MoveCommand(cluster, command.source).abort();
                default -> {}
            }
        });
    }

    /** Starts a second command, and usually pauses the first one meanwhile. */
    private void overtake(MoveCommand command, Fault fault, Consumer<MoveCommand> second) {
        if (fault.number() % 4 != 0 && !nemesis.isHealed()) {
            command.pause(fault.durationNs());
        }
        nemesis.later(0, () -> {
            second.accept(new MoveCommand(cluster, command.source));
            nemesis.reached("two live move commands at once");
        });
    }

    private void loseWrite(MoveCommand command, Fault fault, SplittableRandom random) {
        SimCoordination client = command.links.to(cluster.stores()).get(random.nextInt(2));
        int nth = 1 + random.nextInt(WRITES);
        switch (fault.number() % 4) {
            case 0 -> client.inject((faults, inner) -> faults.dropRequest(inner, nth));
            case 1 -> client.inject((faults, inner) -> faults.dropReply(inner, nth));
            default -> {
                client.inject((faults, inner) -> faults.delayRequest(inner, nth));
                nemesis.later(fault.durationNs(), client::deliverDelayed);
            }
        }
    }

    /** Injects a few faults, and sometimes pauses the commands so that the phase lasts. */
    private void disturb(Fault move, SplittableRandom random) {
        if (random.nextBoolean()) {
            long pauseNs = random.nextLong(move.durationNs() + 1);
            cluster.commands().forEach(command -> command.pause(pauseNs));
        }
        List<Kind> kinds = List.of(
                ANY.get(random.nextInt(ANY.size())),
                OUTAGES.get(random.nextInt(OUTAGES.size())),
                Kind.EXPIRE,
                Kind.KILL);
        for (Kind kind : kinds) {
            if (random.nextBoolean()) {
                Fault drawn = FaultPlan.draw(random, kind, cluster.world().parameters(), Scenario.SECOND_NS);
                nemesis.inject(drawn);
            }
        }
    }
}
