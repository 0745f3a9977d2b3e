package io.tidemark.tools.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The Java blocks of one version of the manual, and its {@code guide-examples.txt}. */
record GuidePages(List<GuideBlock> blocks, Map<String, GuideScript> scripts) {
    /** The name of the script that applies to all blocks. */
    static final String COMMON = "every block";

    /**
     * Reads the tutorial, the guides, and the pages on operations and for reference.
     *
     * @param root of a checkout, or of a release's archive of examples
     * @param further another page, by its path from the root
     */
    static GuidePages read(Path root, String further) throws IOException {
        List<GuideBlock> blocks = new ArrayList<>();
        for (String part : List.of("docs/operations", "docs/guide", "docs/reference", "docs/tutorial.md", further)) {
            try (Stream<Path> files = Files.walk(root.resolve(part))) {
                for (Path page : files.filter(file -> file.toString().endsWith(".md"))
                        .sorted()
                        .toList()) {
                    String name = root.relativize(page).toString().replace('\\', '/');
                    blocks.addAll(GuideBlock.parse(name.replaceFirst("^docs/", ""), Files.readString(page)));
                }
            }
        }
        Path scripts = root.resolve("extras/tools/src/test/resources/guide-examples.txt");
        return new GuidePages(blocks, GuideScript.parse(Files.readString(scripts)));
    }

    GuideScript common() {
        return scripts.getOrDefault(COMMON, GuideScript.NONE);
    }

    GuideScript script(GuideBlock block) {
        return scripts.getOrDefault(block.key(), GuideScript.NONE);
    }
}
