package io.tidemark.kafka.coordinator;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures an RE2 pattern with its counted repetitions written out, which RE2/J's compiler does without a limit. The
 * result for an invalid pattern does not matter, because RE2/J rejects it before that step.
 */
final class ExpandedLength {
    private static final String CHARACTER = "(?:\\\\x..|\\\\[0-7]{1,3}|\\\\?.)";
    private static final String ESCAPED_CLASS = "\\\\[dDsSwW]|\\\\[pP](?:\\{\\^?\\w+}|.)";

    /** A range is one item, because a "[" at its end starts no named class. */
    private static final String CLASS_ITEM =
            "(?:\\[:\\^?\\w+:]|" + ESCAPED_CLASS + "|" + CHARACTER + "(?:-(?!])" + CHARACTER + ")?)";

    /** Must split a valid pattern as RE2/J does. The loop over a class is possessive, so that it does not recurse. */
    private static final Pattern TOKEN = Pattern.compile(
            String.join(
                    "|",
                    "(?<empty>\\(\\?[a-zA-Z-]*\\)|\\\\Q\\\\E)",
                    "\\\\Q(?<quoted>.*?)(?:\\\\E|\\z)",
                    "\\{(?:(?:0|[1-9]\\d*),(?=\\d+}))?(?<count>0|[1-9]\\d{0,3}),?}",
                    "\\[\\^?" + CLASS_ITEM + "(?:(?!])" + CLASS_ITEM + ")*+]?",
                    ESCAPED_CLASS,
                    CHARACTER),
            Pattern.DOTALL);

    private ExpandedLength() {}

    /** A class or an escape counts as one character. The result may be infinite. */
    static double of(String pattern) {
        Deque<Double> beforeOpenGroups = new ArrayDeque<>();
        // The length of what a repetition would apply to, and of what precedes that in the innermost group.
        double operand = 0;
        double before = 0;
        for (Matcher token = TOKEN.matcher(pattern); token.find(); ) {
            char first = pattern.charAt(token.start());
            if (token.group("empty") != null) {
                continue; // In a{9}(?i){9}, the second count repeats a{9}.
            }
            if (token.group("count") != null) {
                operand = operand * Math.max(1, Integer.parseInt(token.group("count"))) + 1;
            } else if (first == '*' || first == '+' || first == '?') {
                operand++;
            } else if (first == '(') {
                beforeOpenGroups.push(before + operand);
                before = 0;
                operand = 0;
            } else if (first == ')' && !beforeOpenGroups.isEmpty()) {
                operand += before + 2;
                before = beforeOpenGroups.pop();
            } else {
                String quoted = token.group("quoted");
                before += operand + (quoted == null ? 0 : quoted.length() - 1);
                operand = 1;
            }
        }
        return before + operand;
    }
}
