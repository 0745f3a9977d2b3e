package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Keeps the methods for brokers on {@link Log} apart from those for applications. */
class LogMethodsTest {
    private static final int APPLICATION_METHODS = 62;
    private static final int BROKER_METHODS = 15;
    private static final String MARK = "For brokers: ";
    private static final Pattern METHOD = Pattern.compile("\n    public [^=(]*?(\\w+)\\(");

    private static String applicationPart;
    private static String brokerPart;

    @BeforeAll
    static void read() throws IOException {
        final String source = Files.readString(Path.of("src/main/java/io/tidemark/log/Log.java"));
        final int border = source.indexOf("// The methods for brokers follow.");
        applicationPart = source.substring(0, border);
        brokerPart = source.substring(border);
    }

    @Test
    void shouldGainNoMethodForBrokers() {
        final String advice = "put a new method for brokers into a class that Log returns from one accessor; "
                + "for a method that applications need, put it before those for brokers and raise APPLICATION_METHODS";
        assertEquals(BROKER_METHODS, methods(brokerPart).size(), advice);
        assertEquals(APPLICATION_METHODS, methods(applicationPart).size(), advice);
    }

    @Test
    void shouldMarkAndListTheMethodsForBrokers() {
        final String list = applicationPart.substring(
                applicationPart.indexOf("<b>Methods for brokers"), applicationPart.indexOf("public final class"));

        methods(brokerPart).forEach(name -> assertTrue(list.contains("#" + name), name));
        assertEquals(
                BROKER_METHODS,
                Pattern.compile(MARK).matcher(brokerPart).results().count());
        assertFalse(applicationPart.contains(MARK));
    }

    private static List<String> methods(String source) {
        return METHOD.matcher(source).results().map(match -> match.group(1)).toList();
    }
}
