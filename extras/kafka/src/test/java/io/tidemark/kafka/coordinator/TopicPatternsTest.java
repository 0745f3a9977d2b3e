package io.tidemark.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.re2j.PatternSyntaxException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicPatternsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "(",
                ")",
                "[",
                "\\",
                "{2}",
                "a{99999999999}",
                "(?!a).*",
                "((a{1000}){1000}){1000}",
                "((a{1,999}){999,}){999}",
                "a{999}\\Q\\E{999}\\Q\\E{999}",
                "(a{1000}){10}",
                "(?i)\\x{1c80}",
                "(?i)ᲀ"
            })
    void shouldRejectWhatIsInvalidOrUnbounded(String pattern) {
        assertThrows(PatternSyntaxException.class, () -> TopicPatterns.compile(pattern));
    }

    @Test
    void shouldMatchUsualPatternsAndThoseThatMakeABacktrackerHang() {
        assertTrue(TopicPatterns.compile("(?i)T-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
                .matches("t-" + new UUID(1, 2)));
        assertFalse(TopicPatterns.compile("(.*a){20}b").matches("a".repeat(249)));
    }

    @Test
    void shouldAcceptRepeatedGroupsThatAreNotNested() {
        assertTrue(TopicPatterns.compile("([0-9a-f]){8}(-([0-9a-f]){4}){3}-([0-9a-f]){12}-(a|b){1,20}")
                .matches(new UUID(1, 2) + "-ab"));
        assertTrue(TopicPatterns.compile("(a){99}|(?:b){99}|(?P<name>c){99}").matches("b".repeat(99)));
        assertTrue(TopicPatterns.compile("\\Qa\\E{1,99}".repeat(3)).matches("aaa"));
    }

    /** Each text has a character that only seems to start or end a group, a class or a quotation. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "\\(",
                "\\)",
                "\\[",
                "\\\\",
                "\\\\Q",
                "\\Q(\\E",
                "\\Q[\\\\E",
                "[(]",
                "[)]",
                "[](]",
                "[^](]",
                "[\\](]",
                "[[:alpha:](]",
                "[!-[:alpha:]",
                "[a-]",
                "[\\d-[:alpha:](]",
                "[\\pL-[:alpha:](]",
                "[\\p{Lu}-[:alpha:](]",
                "[!-\\x41-[:alpha:](]",
                "[!-\\101-[:alpha:](]",
                "[\n(]",
                "(?i)"
            })
    void shouldTellNestingFromSequence(String text) {
        assertDoesNotThrow(() -> TopicPatterns.compile(("(a" + text + "){99}").repeat(4)));
        assertTooLarge("((((a" + (text + "){999}").repeat(4));
    }

    @ParameterizedTest
    @ValueSource(strings = {"(?i)", "(?s-i)", "(?)", "\\Q\\E", "?(?i)", "(?i)*(?i)"})
    void shouldMultiplyCountsThatHaveNoOperandBetweenThem(String text) {
        assertTooLarge("a" + ("{999}" + text).repeat(200));
    }

    private static void assertTooLarge(String pattern) {
        var error = assertThrows(PatternSyntaxException.class, () -> TopicPatterns.compile(pattern));
        assertTrue(error.getDescription().contains("too large"), error.getDescription());
    }

    @Test
    void shouldNotOverflowTheStackAtTheLimits() {
        for (String pattern : List.of(
                "(".repeat(2000) + "a" + ")".repeat(2000),
                "(".repeat(1000) + "a" + ")*".repeat(1000),
                "a{0,1000}",
                "[" + "a".repeat(4094) + "]",
                "a??".repeat(1300))) {
            assertTrue(TopicPatterns.compile(pattern).matches("a"));
        }
    }
}
