package io.tidemark.tools.manual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A section of {@code guide-examples.txt}, which describes its own format. */
record GuideScript(List<String> lines) {
    static final GuideScript NONE = new GuideScript(List.of());

    /** Returns the sections by their names. */
    static Map<String, GuideScript> parse(String text) {
        Map<String, GuideScript> scripts = new LinkedHashMap<>();
        String[] sections = text.split("(?m)^== ", -1);
        for (int i = 1; i < sections.length; i++) {
            List<String> lines = sections[i]
                    .lines()
                    .filter(line -> !line.isBlank() && !line.strip().startsWith("//"))
                    .toList();
            if (scripts.put(lines.get(0), new GuideScript(lines.subList(1, lines.size()))) != null) {
                throw new IllegalArgumentException("two scripts have the same name: name=" + lines.get(0));
            }
        }
        return scripts;
    }

    boolean isRunElsewhere() {
        return lines.stream().anyMatch(line -> line.matches("not run: \\S.*"));
    }

    /** Applies the script's replacements. */
    String rewrite(String code) {
        String result = code;
        for (String line : lines) {
            if (line.startsWith("replace ")) {
                String[] sides = line.substring("replace ".length()).split(" => ", 2);
                result = result.replace(sides[0], sides[1]);
            }
        }
        return result;
    }

    /** Returns the code that runs before the block, as one line. */
    String before() {
        return code().stream().takeWhile(line -> !line.equals("...")).collect(Collectors.joining(" "));
    }

    /** Returns the code that runs after the block, as one line. */
    String after() {
        return code().stream().dropWhile(line -> !line.equals("...")).skip(1).collect(Collectors.joining(" "));
    }

    List<String> code() {
        return lines.stream()
                .filter(line -> !line.startsWith("replace ") && !line.startsWith("not run: "))
                .toList();
    }
}
