package io.tidemark.sim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The build's steps for the source files that mutants edit. {@code ./verify} compiles this class before any module, so
 * it may use only the JDK, {@link Mutant} and {@link Mutants}.
 */
public final class MutantSources {
    private static final List<String> MODULES = List.of("replication", "log-storage", "extras/statemachine");

    private MutantSources() {}

    /**
     * With {@code check REPOSITORY}, lists the mutants that do not match their source, and exits with 1 if there is
     * one. With {@code copy REPOSITORY DIRECTORY}, copies the sources for the simulator's jar.
     */
    public static void main(String[] args) throws IOException {
        Path repository = Path.of(args[1]);
        if (args[0].equals("copy")) {
            copy(Mutants.all(), repository, Path.of(args[2]));
            return;
        }
        List<String> mismatches = mismatches(Mutants.all(), repository);
        mismatches.forEach(System.err::println);
        System.exit(mismatches.isEmpty() ? 0 : 1);
    }

    static List<String> mismatches(List<Mutant> mutants, Path repository) throws IOException {
        List<String> mismatches = new ArrayList<>();
        for (Mutant mutant : mutants) {
            try {
                mutant.applyTo(Files.readString(find(mutant, repository)));
            } catch (IllegalStateException mismatch) {
                mismatches.add(String.valueOf(mismatch.getMessage()));
            }
        }
        return mismatches;
    }

    /** Also deletes the sources that an earlier build has copied and no mutant edits now. */
    static void copy(List<Mutant> mutants, Path repository, Path directory) throws IOException {
        Set<Path> copies = new HashSet<>();
        for (Mutant mutant : mutants) {
            Path copy = directory.resolve(mutant.path());
            if (copies.add(copy)) {
                Files.createDirectories(copy.getParent());
                Files.copy(find(mutant, repository), copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                if (file.toString().endsWith(".java") && !copies.contains(file)) {
                    Files.delete(file);
                }
            }
        }
    }

    private static Path find(Mutant mutant, Path repository) {
        return MODULES.stream()
                .map(module -> repository.resolve(module + "/src/main/java/" + mutant.path()))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the class to change is missing; update mutants.txt: "
                        + "mutant=" + mutant.name() + ", type=" + mutant.type() + ", modules=" + MODULES));
    }
}
