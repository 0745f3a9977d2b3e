package io.tidemark.tools.manual;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A Java block of the manual.
 *
 * @param page the page's path below {@code docs}, or {@code README.md}
 * @param line the line of the opening fence
 * @param section the anchor of the block's heading, followed by its number if it is not the first block there
 */
record GuideBlock(String page, int line, String section, String code) {
    static List<GuideBlock> parse(String page, String text) {
        List<GuideBlock> blocks = new ArrayList<>();
        Map<String, Integer> counts = new HashMap<>();
        List<String> lines = text.lines().toList();
        String anchor = "";
        int fence = -1;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (fence < 0 && line.startsWith("```")) {
                fence = i;
            } else if (fence < 0 && line.startsWith("#")) {
                anchor = line.replaceAll("[^\\w -]", "")
                        .strip()
                        .replace(' ', '-')
                        .toLowerCase(Locale.ROOT);
            } else if (line.equals("```")) {
                if (lines.get(fence).strip().equals("```java")) {
                    int number = counts.merge(anchor, 1, Integer::sum);
                    String code = String.join("\n", lines.subList(fence + 1, i));
                    blocks.add(new GuideBlock(page, fence + 1, anchor + (number > 1 ? " " + number : ""), code));
                }
                fence = -1;
            }
        }
        return blocks;
    }

    /** Returns the name of the block's script, which stays the same when lines move. */
    String key() {
        return page + "#" + section;
    }

    String className() {
        return "Example_" + page.replaceAll("\\W", "_") + "_" + line;
    }

    @Override
    public String toString() {
        return page + ":" + line;
    }
}
