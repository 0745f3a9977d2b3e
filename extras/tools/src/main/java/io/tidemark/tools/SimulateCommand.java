package io.tidemark.tools;

import io.tidemark.sim.Simulate;
import io.tidemark.tools.system.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark simulate}: runs the deterministic simulator. */
@Command(
        name = "simulate",
        description = {
            "Runs whole clusters on one thread in simulated time, injects faults chosen by a seed, and checks"
                    + " the invariants after every step.",
            "A failing seed is printed with a minimal list of faults. The same seed reproduces the run."
        })
final class SimulateCommand implements Callable<Integer> {

    private static final int FRESH_SEEDS = 20;

    private final Terminal terminal;

    @Option(
            names = "--seeds",
            paramLabel = "N",
            description = "Number of seeds to run. Default: 1 with --seed, else " + FRESH_SEEDS + ".")
    private @Nullable Integer seeds;

    @Option(names = "--seed", paramLabel = "S", description = "The first seed. Default: random.")
    private @Nullable Long seed;

    @Option(
            names = "--mutant",
            paramLabel = "NAME",
            description = "Inject a known bug, or 'all' in turn, and check that the simulator detects it.")
    private String mutant = "";

    @Option(names = "--trace", description = "Print every event.")
    private boolean trace;

    @Option(names = "--windows", description = "Simulate disks with the rules of Windows.")
    private boolean windows;

    SimulateCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        Long first = seed;
        Integer count = seeds;
        if (first != null) {
            arguments.addAll(List.of("--seed", Long.toString(first)));
        }
        if (count != null || first == null) {
            arguments.addAll(List.of("--seeds", Integer.toString(count == null ? FRESH_SEEDS : count)));
        }
        if (!mutant.isEmpty()) {
            arguments.addAll(List.of("--mutant", mutant));
        }
        if (trace) {
            arguments.add("--trace");
        }
        if (windows) {
            arguments.add("--windows");
        }
        return arguments;
    }

    @Override
    public Integer call() {
        terminal.out().flush();
        return Simulate.run(arguments().toArray(String[]::new));
    }
}
