package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the tests and mutants named in the docs exist. */
class ProtocolDocumentTest {
    private static final Path ROOT = Path.of("../..");
    private static final Path PROTOCOL = ROOT.resolve("docs/internals/protocol.md");
    /** How many faults have numbers. */
    private static final int FAULTS = 54;

    private static final Pattern RULE = Pattern.compile("(?m)^\\*\\*(R\\d+[a-z]?)\\. ");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| (R\\d+[a-z]?) \\| (.*) \\|$");
    private static final Pattern MUTANT = Pattern.compile("`([a-z]+(?:-[a-z]+)+)`");
    private static final Pattern CASE_ROW = Pattern.compile("(?m)^\\| ([A-Z]{2}-\\d\\d) \\| ");
    private static final Pattern CASE = Pattern.compile("\\b([A-Z]{2}-\\d\\d)\\b");
    private static final Pattern INVARIANT_ROW = Pattern.compile("(?m)^\\| ([A-Z]-\\d\\d) \\| ");
    private static final Pattern INVARIANT = Pattern.compile("\"([A-Z]-\\d\\d)\"");
    private static final Pattern CHECKER = Pattern.compile("`([A-Z][a-z]+\\w+)`");
    private static final Pattern TEST = Pattern.compile("`([A-Z]\\w+(?:Test|Scenarios))(?:\\.(should\\w+))?`");

    private static List<MatchResult> in(Pattern pattern, String text) {
        return pattern.matcher(text).results().toList();
    }

    private static Set<String> named(Pattern pattern, String text) {
        return in(pattern, text).stream().map(found -> found.group(1)).collect(Collectors.toCollection(TreeSet::new));
    }

    /** The text of every test of all modules, by class. */
    private static Map<String, String> tests() throws IOException {
        Map<String, String> tests = new HashMap<>();
        try (Stream<Path> modules = Files.walk(ROOT, 2)) {
            for (Path module : modules.toList()) {
                Path sources = module.resolve("src");
                if (Files.isDirectory(sources)) {
                    try (Stream<Path> files = Files.walk(sources)) {
                        for (Path file : files.filter(each -> each.toString().matches(".*(Test|Scenarios)\\.java"))
                                .toList()) {
                            // Two modules or packages may have a class of one name.
                            tests.merge(
                                    file.getFileName().toString().replace(".java", ""),
                                    Files.readString(file),
                                    String::concat);
                        }
                    }
                }
            }
        }
        return tests;
    }

    // Each rule has a row, and each row names a mutant or a test that fails without the rule.
    @Test
    void shouldNameWhatFailsWithoutEachRule() throws IOException {
        String text = Files.readString(PROTOCOL);
        assertEquals(named(RULE, text), named(ROW, text));
        for (MatchResult row : in(ROW, text)) {
            assertTrue(
                    MUTANT.matcher(row.group(2)).find()
                            || TEST.matcher(row.group(2)).find(),
                    row.group());
        }
    }

    @Test
    void shouldNameEachMutantBesideItsRule() throws IOException {
        String text = Files.readString(PROTOCOL);
        Set<String> written = named(MUTANT, text.substring(text.indexOf("## What fails without a rule")));
        Set<String> mutants = Mutants.all().stream().map(Mutant::name).collect(Collectors.toCollection(TreeSet::new));
        assertEquals(mutants, written);
    }

    // Of the kinds of cases that the page knows, each one that a test names has its row.
    @Test
    void shouldListTheCasesThatTestsName() throws IOException {
        Set<String> rows = named(CASE_ROW, Files.readString(ROOT.resolve("docs/internals/cases.md")));
        Set<String> kinds = rows.stream().map(row -> row.substring(0, 2)).collect(Collectors.toSet());
        assertTrue(kinds.containsAll(Set.of("ST", "RP", "PL", "CP", "CO", "CL")), kinds::toString);
        Set<String> missing = new TreeSet<>();
        for (String source : tests().values()) {
            missing.addAll(named(CASE, source));
        }
        missing.removeIf(name -> rows.contains(name) || !kinds.contains(name.substring(0, 2)));
        assertEquals(Set.of(), missing);
    }

    // Each fault has a row, and each kind that is drawn is in one.
    @Test
    void shouldNameEachFault() throws IOException {
        String text = Files.readString(ROOT.resolve("docs/internals/testing.md"));
        for (int number = 1; number <= FAULTS; number++) {
            String row = String.format("%n| F%02d |", number);
            assertTrue(text.contains(row), row);
        }
        for (Fault.Kind kind : Fault.Kind.values()) {
            assertTrue(Pattern.compile("\\b" + kind + "\\b").matcher(text).find(), () -> "no fault is kind " + kind);
        }
    }

    // Every invariant that a run or a mutant can report has a row, and the checkers that rows name exist.
    @Test
    void shouldExplainEachInvariant() throws IOException {
        String text = Files.readString(ROOT.resolve("docs/internals/invariants.md"));
        Set<String> rows = named(INVARIANT_ROW, text);
        Set<String> missing = new TreeSet<>();
        Mutants.all().forEach(mutant -> missing.addAll(mutant.invariants()));
        try (Stream<Path> files = Files.list(Path.of("src/main/java/io/tidemark/sim"))) {
            for (Path file : files.toList()) {
                missing.addAll(named(INVARIANT, Files.readString(file)));
            }
        }
        assertTrue(missing.size() > 40, missing::toString);
        missing.removeAll(rows);
        assertEquals(Set.of(), missing);
        for (String checker : named(CHECKER, text)) {
            assertTrue(
                    checker.endsWith("Test")
                            || Files.exists(Path.of("src/main/java/io/tidemark/sim", checker + ".java")),
                    checker);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"internals/protocol.md", "internals/cases.md", "internals/testing.md", "internals/invariants.md"
            })
    void shouldNameTestsThatExist(String document) throws IOException {
        Map<String, String> tests = tests();
        List<String> missing = new ArrayList<>();
        for (MatchResult found : in(TEST, Files.readString(ROOT.resolve("docs").resolve(document)))) {
            String source = tests.get(found.group(1));
            String method = found.group(2);
            if (source == null || (method != null && !source.contains("void " + method + "("))) {
                missing.add(found.group());
            }
        }
        assertEquals(List.of(), missing);
    }
}
