package io.tidemark.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** The command line's log, in a JVM of its own. */
class LoggingTest {
    /** Logs what must be hidden, and then two events that must be shown. */
    public static final class Main {
        private Main() {}

        public static void main(String[] args) {
            LoggerFactory.getLogger("software.amazon.awssdk.request").debug("access key");
            LoggerFactory.getLogger("org.apache.hc.client5.http.headers").debug("session token");
            LoggerFactory.getLogger("org.apache.zookeeper.ClientCnxn").warn("reconnecting");
            MDC.put("simulated", "true");
            LoggerFactory.getLogger("io.tidemark.Some").error("injected fault");
            MDC.clear();
            LoggerFactory.getLogger("io.tidemark.Some").debug("Zürich");
            LoggerFactory.getLogger("io.tidemark.Some").warn("failed", new IOException("cause"));
        }
    }

    @Test
    @Tag("slow")
    void shouldLogAtTheChosenLevelToStandardErrorWithoutSecrets() throws Exception {
        Process process = Processes.java(List.of("-Dtidemark.log.level=DEBUG"), Main.class.getName())
                .redirectErrorStream(false)
                .start();
        String log = new String(process.getErrorStream().readAllBytes(), UTF_8);

        String time = "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3} ";
        assertLinesMatch(
                List.of(
                        time + "DEBUG Some \\[main] Zürich",
                        time + "WARN  Some \\[main] failed",
                        "java.io.IOException: cause",
                        "\tat .*"),
                log.lines().filter(line -> !line.contains("Picked up ")).toList());
        assertEquals(-1, process.getInputStream().read());
        assertEquals(0, process.waitFor());
    }
}
