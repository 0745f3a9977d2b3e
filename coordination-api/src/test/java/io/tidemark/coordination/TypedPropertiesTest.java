package io.tidemark.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.coordination.internal.support.TypedProperties;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Comments, quotes and repeated keys in properties files. */
class TypedPropertiesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            user=hush # the broker        | user on line 2 has a comment
            sasl.username = "hush"        | sasl.username on line 2 starts with a quote
            group.id: 'hush'              | group.id on line 2 starts with a quote
            group.instance.id hush ; one  | group.instance.id on line 2 has a comment
            transactional.id=hush // one  | transactional.id on line 2 has a comment
            super.users=a ; hush # admins | super.users on line 2 has a comment
            """)
    void shouldRejectANameWithACommentOrQuotes(String line, String expected) {
        String message = assertThrows(IllegalArgumentException.class, () -> parse("# names\n" + line))
                .getMessage();

        assertTrue(message.contains(expected), message);
        assertFalse(message.contains("hush"), message);
    }

    @Test
    void shouldKeepThemInPasswordsAndAfterABackslash() {
        assertEquals(
                Map.of(
                        "password", "\"a\" # b",
                        "group.id", "team #1",
                        "user", "'jo'",
                        "super.users", "User:a ; User:CN=\"b, c\""),
                parse("password=\"a\" # b\ngroup.id=team \\#1\nuser=\\'jo'\nsuper.users=User:a ; User:CN=\"b, c\""));
    }

    @Test
    void shouldLogTheLinesOfARepeatedKeyButNoValue() {
        Logger logger = (Logger) LoggerFactory.getLogger(TypedProperties.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(logged);
        try {
            assertEquals(
                    Map.of("password", "new", "port", "1"),
                    parse("port=1 \npassword=o\\\n  ld\n# password=x\\\n\npassword : new\nport=1"));
        } finally {
            logger.detachAppender(logged);
            logger.setLevel(null);
        }

        assertEquals(
                List.of("a key is repeated with another value, and the later one applies: key=password,"
                        + " file=a.properties, lines=2 and 6"),
                logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    }

    private static Properties parse(String text) {
        return TypedProperties.parse(text.getBytes(UTF_8), Path.of("a.properties"));
    }
}
