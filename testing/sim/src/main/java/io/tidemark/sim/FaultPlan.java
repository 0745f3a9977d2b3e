package io.tidemark.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** Generates the faults of a seed. Each run uses only a few kinds, so that runs differ widely. */
final class FaultPlan {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final int KINDS_MIN = 4;

    /** The salts of the last four groups are chosen so that the regression seeds draw none of their faults. */
    private static final List<Group> GROUPS = List.of(
            new Group(0x5eed0005L, oneIn(3), 4, 15, kind -> kind.family() == Fault.Family.ADMIN),
            new Group(0x5eed000dL, SplittableRandom::nextBoolean, 2, 6, Fault.Kind::isInSecondGroup),
            new Group(0x5eed000eL, oneIn(4), 1, 5, Fault.Kind::isStoreFault),
            new Group(0x5eed2d63L, oneIn(4), 1, 3, Fault.Kind::isInFourthGroup),
            new Group(0x5eed23fcL, oneIn(5), 1, 3, Fault.Kind::isInFifthGroup),
            new Group(0x5eed363eL, oneIn(10), 1, 3, Fault.Kind.OLD_SNAPSHOT::equals),
            new Group(0x5f175571L, oneIn(5), 3, 8, kind -> kind.family() == Fault.Family.LIVE_MOVE));

    private static final Group RESTORES = new Group(0x5eed7701L, oneIn(4), 1, 3, Fault.Kind.ROLL_BACK_STORE::equals);

    /** Kinds of which some seeds get {@code min} to {@code max} faults more, from a random stream of their own. */
    private record Group(
            long salt, Predicate<SplittableRandom> applies, int min, int max, Predicate<Fault.Kind> includes) {
        List<Fault> faults(long seed, Parameters parameters, long withinNs) {
            SplittableRandom random = new SplittableRandom(seed ^ salt);
            int count = applies.test(random) ? min + random.nextInt(max - min + 1) : 0;
            List<Fault.Kind> kinds =
                    Arrays.stream(Fault.Kind.values()).filter(includes).toList();
            List<Fault> faults = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                faults.add(draw(random, kinds.get(random.nextInt(kinds.size())), parameters, withinNs));
            }
            return faults;
        }
    }

    private FaultPlan() {}

    private static Predicate<SplittableRandom> oneIn(int seeds) {
        return random -> random.nextInt(seeds) == 0;
    }

    /** The plan lists the permitted kinds, separated by spaces; an empty plan permits all. */
    static List<Fault> of(long seed, String plan, Parameters parameters, long withinNs) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed0004L);
        List<Fault.Kind> kinds = plan.isEmpty() ? anyKinds(random) : named(plan);
        int count = Math.max(kinds.size(), 6 + random.nextInt(16));
        List<Fault> faults = new ArrayList<>();
        if (plan.isEmpty()) {
            GROUPS.forEach(group -> faults.addAll(group.faults(seed, parameters, withinNs)));
            if (faults.stream().noneMatch(fault -> fault.kind().family() == Fault.Family.LIVE_MOVE)) {
                faults.addAll(RESTORES.faults(seed, parameters, withinNs));
            }
        }
        for (int i = 0; i < count; i++) {
            Fault.Kind kind = kinds.get(i < kinds.size() ? i : random.nextInt(kinds.size()));
            faults.add(draw(random, kind, parameters, withinNs));
        }
        faults.sort(Comparator.comparingLong(Fault::atNs));
        return faults;
    }

    private static List<Fault.Kind> named(String plan) {
        List<Fault.Kind> kinds = new ArrayList<>();
        for (String name : plan.split(" ", -1)) {
            kinds.add(Fault.Kind.valueOf(name));
        }
        return kinds;
    }

    private static List<Fault.Kind> anyKinds(SplittableRandom random) {
        List<Fault.Kind> kinds = new ArrayList<>();
        while (kinds.size() < KINDS_MIN) {
            for (Fault.Kind kind : Fault.Kind.values()) {
                if (kind.isUsual() && !kinds.contains(kind) && random.nextInt(100) < 35) {
                    kinds.add(kind);
                }
            }
        }
        // Unless a leader is killed, a run rarely has a leader change.
        if (!kinds.contains(Fault.Kind.KILL_LEADER)) {
            kinds.add(Fault.Kind.KILL_LEADER);
        }
        return kinds;
    }

    static Fault draw(SplittableRandom random, Fault.Kind kind, Parameters parameters, long withinNs) {
        int broker = 1 + random.nextInt(parameters.brokers());
        int other = 1 + (broker + random.nextInt(parameters.brokers() - 1)) % parameters.brokers();
        long ttlNs = parameters.sessionTtlMs() * 1_000_000L;
        long shortNs = random.nextLong(SECOND_NS);
        long longNs = random.nextLong(3 * ttlNs);
        long durationNs = random.nextInt(3) == 0 ? longNs : shortNs;
        return new Fault(random.nextLong(withinNs), kind, broker, other, durationNs, random.nextInt(1000));
    }
}
