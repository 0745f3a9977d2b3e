package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the tests, mutants and classes named in the docs exist, and that each protocol rule names some. */
class ProtocolDocumentTest {
    private static final Path ROOT = Path.of("../..");
    private static final Path PROTOCOL = ROOT.resolve("docs/internals/protocol.md");
    /** How many faults have numbers. */
    private static final int FAULTS = 54;

    private static final String DECIDED_IN = "Decided in ";
    private static final String CHECKED_BY = "Checked by ";

    /** A rule's section includes its headings of the fourth level. */
    private static final Pattern SECTION_START = Pattern.compile("(?m)^(?=#{1,3} )");

    private static final Pattern RULE = Pattern.compile("(?m)^### (R\\d+[a-z]?)\\. ");
    private static final Pattern INDEX_ROW = Pattern.compile("(?m)^\\| \\[(R\\d+[a-z]?)]\\(");
    private static final Pattern CITATION = Pattern.compile("\\b(R\\d+[a-z]?)\\b");
    private static final Pattern CLASS = Pattern.compile("`([A-Z]\\w+)`");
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
        return sources("src", ".*(Test|Scenarios)\\.java");
    }

    /** The text of the matching files in a directory of each module, by class. */
    private static Map<String, String> sources(String directory, String pathPattern) throws IOException {
        Map<String, String> texts = new HashMap<>();
        try (Stream<Path> modules = Files.walk(ROOT, 2)) {
            for (Path module : modules.toList()) {
                Path sources = module.resolve(directory);
                if (Files.isDirectory(sources)) {
                    try (Stream<Path> files = Files.walk(sources)) {
                        for (Path file : files.filter(each -> each.toString().matches(pathPattern))
                                .toList()) {
                            // Two modules or packages may have a class of one name.
                            texts.merge(
                                    file.getFileName().toString().replace(".java", ""),
                                    Files.readString(file),
                                    String::concat);
                        }
                    }
                }
            }
        }
        return texts;
    }

    /** The text of all pages of the protocol. */
    private static String protocol() throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(PROTOCOL));
        try (Stream<Path> pages = Files.list(PROTOCOL.resolveSibling("protocol"))) {
            for (Path page : pages.sorted().toList()) {
                text.append('\n').append(Files.readString(page));
            }
        }
        return text.toString();
    }

    /** The text under the heading of each rule, by its number. */
    private static Map<String, String> rules() throws IOException {
        Map<String, String> rules = new TreeMap<>();
        for (String section : SECTION_START.split(protocol(), -1)) {
            for (String rule : named(RULE, section)) {
                assertNull(rules.put(rule, section), () -> "two headings have the number " + rule);
            }
        }
        assertTrue(rules.size() > 50, rules.keySet()::toString);
        return rules;
    }

    /** Joins the paragraphs that start with these words. */
    private static String paragraphs(String start, String text) {
        return Stream.of(text.split("(\r?\n){2,}"))
                .filter(paragraph -> paragraph.startsWith(start))
                .collect(Collectors.joining("\n"));
    }

    @Test
    void shouldListEachRuleInTheIndex() throws IOException {
        assertEquals(rules().keySet(), named(INDEX_ROW, Files.readString(PROTOCOL)));
    }

    @Test
    void shouldHaveAHeadingForEachRuleThatThePagesMention() throws IOException {
        assertEquals(rules().keySet(), named(CITATION, protocol()));
    }

    @Test
    void shouldNameWhatFailsWithoutEachRule() throws IOException {
        List<String> unchecked = new ArrayList<>();
        for (Map.Entry<String, String> rule : rules().entrySet()) {
            String checks = paragraphs(CHECKED_BY, rule.getValue());
            if (in(MUTANT, checks).isEmpty() && in(TEST, checks).isEmpty()) {
                unchecked.add(rule.getKey());
            }
        }
        assertEquals(List.of(), unchecked);
    }

    // Every class that a rule names exists, and at least one of them cites the rule.
    @Test
    void shouldNameAClassThatCitesEachRule() throws IOException {
        Map<String, String> sources = sources("src/main/java", ".*\\.java");
        List<String> problems = new ArrayList<>();
        for (Map.Entry<String, String> rule : rules().entrySet()) {
            Set<String> classes = named(CLASS, paragraphs(DECIDED_IN, rule.getValue()));
            Set<String> cited = new TreeSet<>();
            for (String name : classes) {
                if (!sources.containsKey(name)) {
                    problems.add(rule.getKey() + " names a missing class: " + name);
                }
                cited.addAll(named(CITATION, sources.getOrDefault(name, "")));
            }
            if (!cited.contains(rule.getKey())) {
                problems.add(rule.getKey() + " is cited in none of " + classes);
            }
        }
        assertEquals(List.of(), problems);
    }

    @Test
    void shouldNameEachMutantBesideItsRule() throws IOException {
        Set<String> written = named(MUTANT, paragraphs(CHECKED_BY, protocol()));
        Set<String> mutants = Mutants.all().stream().map(Mutant::name).collect(Collectors.toCollection(TreeSet::new));
        assertEquals(mutants, written);
    }

    // Of the kinds of cases that the page knows, each one that a test names has its row.
    @Test
    void shouldListTheCasesThatTestsName() throws IOException {
        Set<String> rows = named(CASE_ROW, Files.readString(ROOT.resolve("testing/cases.md")));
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

    @Test
    void shouldNameTestsThatExistInTheProtocol() throws IOException {
        assertEquals(List.of(), missingTests(protocol()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "testing/cases.md",
                "docs/internals/testing.md",
                "docs/internals/invariants.md",
                "docs/reference/kafka.md"
            })
    void shouldNameTestsThatExist(String document) throws IOException {
        String text = Files.readString(ROOT.resolve(document));
        assertEquals(List.of(), missingTests(text));
    }

    private static List<String> missingTests(String text) throws IOException {
        Map<String, String> tests = tests();
        List<String> missing = new ArrayList<>();
        for (MatchResult found : in(TEST, text)) {
            String source = tests.get(found.group(1));
            String method = found.group(2);
            if (source == null || (method != null && !source.contains("void " + method + "("))) {
                missing.add(found.group());
            }
        }
        return missing;
    }
}
