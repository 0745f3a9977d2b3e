package io.tidemark.testing;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The first release to which the changelog gives a commit. Programs that follow its manual must keep working.
 *
 * @param directory has the files that were recorded with the release
 * @param breaks the names and examples that may fail, because the changelog has an upgrade step for them
 */
public record NewestRelease(Path directory, Set<String> breaks) {
    /** What to do about a name or an example of the release that fails. */
    public static final String ADVICE = "this has worked with the newest release; make it work again, or add an upgrade"
            + " step to the changelog and list it under that step in released/upgrade-steps.txt";

    private static final Pattern HEADING = Pattern.compile("(?m)^## \\S+ \\(commit (\\w+)\\)$");
    private static final Pattern STEPS = Pattern.compile("(?ms)^### You must act if$(.*?)(?=^#|\\z)");

    /** Takes the root of the checkout. Fails if {@code upgrade-steps.txt} has a step that the changelog lacks. */
    public static NewestRelease in(Path root) throws IOException {
        Path released = root.resolve("extras/tools/src/test/resources/released");
        String changelog = Files.readString(root.resolve("CHANGELOG.md"));
        Matcher heading = HEADING.matcher(changelog);
        assertTrue(heading.find(), "no heading of the changelog has a commit");
        return new NewestRelease(
                released.resolve(heading.group(1)),
                breaks(
                        Files.readString(released.resolve("upgrade-steps.txt")),
                        changelog.substring(0, heading.start())));
    }

    private static Set<String> breaks(String list, String laterNotes) {
        List<String> steps =
                STEPS.matcher(laterNotes).results().map(match -> match.group(1)).toList();
        Set<String> breaks = new TreeSet<>();
        String[] sections = list.split("(?m)^== ", -1);
        for (int i = 1; i < sections.length; i++) {
            List<String> lines =
                    sections[i].lines().filter(line -> !line.isBlank()).toList();
            assertTrue(
                    steps.stream().anyMatch(text -> text.contains("\n- **" + lines.get(0) + "**")),
                    "upgrade-steps.txt has a step that the changelog lacks after the newest release: step="
                            + lines.get(0) + "; add it under \"You must act if\", or delete its section");
            breaks.addAll(lines.subList(1, lines.size()));
        }
        return breaks;
    }

    /** Returns the lines of a recorded file that must still hold. */
    public Set<String> promised(String file) throws IOException {
        Set<String> lines = new TreeSet<>(Files.readAllLines(directory.resolve(file)));
        lines.removeAll(breaks);
        return lines;
    }

    /** Returns an archive with the user's pages, their scripts and {@code examples/}, at their paths in a checkout. */
    public Path examples() {
        return directory.resolve("examples.zip");
    }
}
