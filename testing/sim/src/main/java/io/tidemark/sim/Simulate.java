package io.tidemark.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs seeds or mutants and prints the results. The exit code is 0 on success, 1 if an invariant was violated or a
 * mutant survived, and 2 for invalid arguments.
 */
public final class Simulate {
    private static final String USAGE =
            "usage: simulate [--seeds N] [--seed S] [--mutant NAME|all] [--windows] [--trace] [--no-shrink]";

    private static final String COMMIT = System.getProperty("tidemark.commit", "unknown");
    private static final Set<String> FLAGS = Set.of("--windows", "--trace", "--no-shrink");
    private static final Set<String> VALUES = Set.of("--seeds", "--seed", "--mutant");

    private final Map<String, Integer> sometimes = new TreeMap<>();
    private final List<SimResult> results = new ArrayList<>();
    private final List<Long> failures = new ArrayList<>();

    Simulate() {}

    public static void main(String[] arguments) {
        System.exit(run(arguments));
    }

    /** Runs the simulator and returns the exit code. */
    public static int run(String... arguments) {
        Map<String, String> options = new LinkedHashMap<>();
        List<String> words = new ArrayList<>(Arrays.asList(arguments));
        while (!words.isEmpty()) {
            String word = words.remove(0);
            if (FLAGS.contains(word)) {
                options.put(word, "");
            } else if (VALUES.contains(word) && !words.isEmpty()) {
                options.put(word, words.remove(0));
            } else {
                Output.line(USAGE + "; unknown argument: " + word);
                return 2;
            }
        }
        try {
            long seed = Long.parseLong(options.getOrDefault("--seed", Long.toString(freshSeed())));
            if (options.containsKey("--windows") && seed < Parameters.FIRST_WINDOWS_SEED) {
                seed = Parameters.FIRST_WINDOWS_SEED + Math.floorMod(seed, Parameters.FIRST_WINDOWS_SEED);
            }
            int seeds = Integer.parseInt(options.getOrDefault("--seeds", "1"));
            if (seeds < 1) {
                Output.line(USAGE + "; the number of seeds must be at least 1: --seeds " + seeds);
                return 2;
            }
            String mutant = options.get("--mutant");
            return mutant != null
                    ? runMutants(mutant, options.containsKey("--seed") ? seed : -1)
                    : new Simulate()
                            .runAll(seed, seeds, options.containsKey("--trace"), !options.containsKey("--no-shrink"));
        } catch (NumberFormatException wrong) {
            Output.line(USAGE + "; " + wrong.getMessage());
            return 2;
        }
    }

    private static long freshSeed() {
        return System.nanoTime() & 0xffff_ffffL;
    }

    private static int runMutants(String name, long firstSeed) {
        List<Mutant> mutants = Mutants.all().stream()
                .filter(mutant -> name.equals("all") || name.equals(mutant.name()))
                .toList();
        if (mutants.isEmpty()) {
            Output.line("unknown mutant: " + name + "; available mutants:");
            Mutants.all().forEach(mutant -> Output.line("  " + mutant.name()));
            return 2;
        }
        ExecutorService executor =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            List<CompletableFuture<Boolean>> runs = mutants.stream()
                    .map(mutant -> CompletableFuture.supplyAsync(() -> isKilled(mutant, firstSeed), executor))
                    .toList();
            long killed = runs.stream().filter(CompletableFuture::join).count();
            Output.line("mutants " + mutants.size() + ", killed " + killed);
            return killed == mutants.size() ? 0 : 1;
        } finally {
            executor.shutdownNow();
        }
    }

    /** Runs a mutant and prints the result. A negative seed selects the recorded one. */
    private static boolean isKilled(Mutant mutant, long firstSeed) {
        try {
            MutantReport report = MutantReport.of(mutant, firstSeed < 0 ? mutant.seed() : firstSeed);
            Output.line(report.toString());
            return report.isKilled();
        } catch (SimViolation | IllegalStateException e) {
            Output.line("NOT killed: " + mutant.name() + "; " + e.getMessage());
            return false;
        }
    }

    /** Runs consecutive seeds and returns the exit code. */
    int runAll(long first, int count, boolean traces, boolean shrinks) {
        Output.line("simulating: seeds=" + first + ".." + (first + count - 1) + ", commit=" + COMMIT
                + "; replay one with: ./tidemark simulate --seed S --trace");
        int before = results.size();
        int threads = traces ? 1 : Math.min(count, Runtime.getRuntime().availableProcessors());
        ExecutorService executor = Executors.newFixedThreadPool(Math.max(1, threads));
        try {
            List<Future<SimResult>> runs = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                long seed = first + i;
                runs.add(executor.submit(() -> runOne(seed, traces, shrinks)));
            }
            for (Future<SimResult> run : runs) {
                take(run.get());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            Output.line("interrupted");
        } catch (ExecutionException thrown) {
            throw new IllegalStateException("a simulation threw an exception", thrown);
        } finally {
            executor.shutdownNow();
        }
        summarize();
        return failures.isEmpty() && results.size() == before + count ? 0 : 1;
    }

    private static SimResult runOne(long seed, boolean traces, boolean shrinks) {
        SimRun run = SimRun.of(seed, traces);
        SimResult result = run.run();
        return shrinks ? Shrinker.shrink(run, result) : result;
    }

    private void take(SimResult result) {
        results.add(result);
        result.sometimes().forEach((state, times) -> sometimes.merge(state, times, Integer::sum));
        if (result.violation() != null) {
            failures.add(result.seed());
            report(result, Parameters.of(result.seed()));
        }
    }

    static void report(SimResult result, Parameters parameters) {
        Output.line("");
        Output.line("FAILED " + result.violation());
        Output.line("  seed    " + result.seed());
        Output.line("  commit  " + COMMIT);
        Output.line("  replay  ./tidemark simulate --seed " + result.seed() + " --trace");
        Output.line("  params  " + parameters);
        Output.line("  faults  " + result.faults().size());
        result.faults().forEach(fault -> Output.line("    " + fault));
        result.lastLines()
                .subList(
                        Math.max(0, result.lastLines().size() - 60),
                        result.lastLines().size())
                .forEach(line -> Output.line("  " + line));
        result.table().forEach(line -> Output.line("  " + line));
        Throwable cause = result.violation() == null ? null : result.violation().getCause();
        for (int depth = 0; cause != null && depth < 3; depth++) {
            Output.line("  caused by " + cause);
            for (int i = 0; i < Math.min(12, cause.getStackTrace().length); i++) {
                Output.line("    at " + cause.getStackTrace()[i]);
            }
            cause = cause.getCause();
        }
    }

    /** Returns the number of runs that count towards coverage. */
    long counting() {
        return results.stream().filter(SimResult::counts).count();
    }

    private void summarize() {
        int unclean = 0;
        long steps = 0;
        long hash = 0;
        int[] acks = new int[results.size()];
        int[] changes = new int[results.size()];
        int[] kinds = new int[results.size()];
        for (int i = 0; i < results.size(); i++) {
            SimResult result = results.get(i);
            unclean += result.uncleanElection() ? 1 : 0;
            steps += result.steps();
            hash = hash * 31 + result.hash();
            acks[i] = result.acks();
            changes[i] = result.leaderChanges();
            kinds[i] = result.faultKinds().size();
        }
        Output.line("");
        Output.line("runs " + results.size() + ", counting " + counting() + ", with unclean election " + unclean
                + ", steps " + steps + ", trace " + Long.toHexString(hash) + ", failed " + failures.size() + " "
                + failures);
        Output.line("  acks per run           " + distribution(acks));
        Output.line("  leader changes per run " + distribution(changes));
        Output.line("  kinds of faults        " + distribution(kinds));
        Output.line("  ms without acks after the crash of one broker: "
                + distribution(results.stream()
                        .filter(result -> result.crashGapNs() != OneCrash.NOT_MEASURED)
                        .mapToInt(result -> (int) (result.crashGapNs() / 1_000_000))
                        .toArray())
                + results.stream()
                        .filter(result -> result.crashGapNs() != OneCrash.NOT_MEASURED)
                        .max(Comparator.comparingLong(SimResult::crashGapNs))
                        .map(longest -> " (seed " + longest.seed() + ")")
                        .orElse(""));
        sometimes.forEach((state, times) -> Output.line(String.format("  %8d  %s", times, state)));
        neverReached().forEach(wanted -> Output.line("     never  " + wanted));
    }

    List<String> neverReached() {
        return Sometimes.wanted()
                .filter(wanted -> !sometimes.containsKey(wanted))
                .toList();
    }

    private static String distribution(int[] values) {
        int[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0
                ? "none"
                : "min " + sorted[0] + ", p10 " + sorted[sorted.length / 10] + ", median " + sorted[sorted.length / 2]
                        + ", p90 " + sorted[sorted.length * 9 / 10] + ", max " + sorted[sorted.length - 1];
    }
}
