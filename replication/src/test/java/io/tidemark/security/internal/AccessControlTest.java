package io.tidemark.security.internal;

import static io.tidemark.security.ResourceType.CLUSTER;
import static io.tidemark.security.ResourceType.GROUP;
import static io.tidemark.security.ResourceType.TOPIC;
import static io.tidemark.security.Right.ADMIN;
import static io.tidemark.security.Right.READ;
import static io.tidemark.security.Right.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.management.ThreadMXBean;
import io.tidemark.security.Authorizer;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Public, because the broker instantiates a nested authorizer by name. */
public class AccessControlTest {
    private static final Principal ALICE = new Principal("alice");

    @TempDir
    Path root;

    public static final class ReadOnly implements Authorizer {
        @Override
        public boolean allows(Principal principal, Right right, ResourceType type, String name) {
            return right == READ;
        }
    }

    @Test
    void shouldAllowOnlyWhatARuleGrants() {
        AccessRules rules = new AccessRules("""
                # comment
                User:alice  READ, write  topic  orders   # comment
                alice       read         group  "my ""own"" #1*"
                *           read         topic  public.*
                "a,b"       read         group  "g;h"
                ANONYMOUS   write        topic  inbox
                "CN = Jo Doe, O=Acme"  all  cluster
                """);
        assertTrue(rules.allows(ALICE, WRITE, TOPIC, "orders"));
        assertFalse(rules.allows(ALICE, ADMIN, TOPIC, "orders"));
        assertFalse(rules.allows(ALICE, READ, TOPIC, "orders2"));
        assertFalse(rules.allows(ALICE, READ, GROUP, "orders"));
        assertFalse(rules.allows(new Principal("Alice"), READ, TOPIC, "orders"));
        assertTrue(rules.allows(ALICE, READ, GROUP, "my \"own\" #12"));
        assertTrue(rules.allows(new Principal("a,b"), READ, GROUP, "g;h"));
        assertTrue(rules.allows(ALICE, READ, TOPIC, "public.news"));
        assertFalse(rules.allows(ALICE, READ, TOPIC, "public"));
        assertFalse(rules.allows(Principal.ANONYMOUS, READ, TOPIC, "public.news"));
        assertTrue(rules.allows(Principal.ANONYMOUS, WRITE, TOPIC, "inbox"));
        assertTrue(rules.allows(new Principal("CN=Jo Doe,O=Acme"), ADMIN, CLUSTER, ""));
        assertFalse(rules.allows(new Principal("CN=Jo Doe,O=Acme"), READ, TOPIC, "orders"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a read",
                "a read topic",
                "a reed topic t",
                "a read queue t",
                "a read topic t u",
                "a read topic t,u",
                "a read topic *t",
                "a admin cluster c",
                "\"a read topic t",
                "User: read topic t",
                "a* read topic t",
                "a,b read topic t",
                "CN=a;CN=b read topic t",
                "a read group g, h",
                "a read group g;",
                "'a' read topic t",
                "a read group \u201Cg\u201D",
                "/O=Acme/CN=a read topic t",
                "subject=CN=a,O=Acme read topic t",
                "a read group \"\"",
                "\uFEFFa read topic t"
            })
    void shouldNameTheInvalidLine(String line) throws IOException {
        Path file = Files.writeString(root.resolve("rules"), "# first\r\n\r\n" + line);
        String message = assertThrows(IllegalArgumentException.class, () -> new RulesFileAuthorizer(file))
                .getMessage();
        assertTrue(message.contains("file=" + file + ", line=3,"), message);
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1, ''", "UTF-16LE, '\uFEFF'", "UTF-16BE, '\uFEFF'"})
    void shouldReadRulesWithCommentsThatAreNotUtf8(Charset charset, String mark) throws IOException {
        Path file = Files.writeString(root.resolve("rules"), mark + "# für\r\nalice read topic t # café\r\n", charset);

        assertTrue(new RulesFileAuthorizer(file).allows(ALICE, READ, TOPIC, "t"));
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1, is not UTF-8", "UTF-16LE, without a byte order mark", "UTF-16BE, without a byte order mark"
    })
    void shouldSayToSaveTheRulesAsUtf8(Charset charset, String cause) throws IOException {
        Path file = Files.writeString(root.resolve("rules"), "# first\nalice read group \"café\"", charset);

        String message = assertThrows(IllegalArgumentException.class, () -> new RulesFileAuthorizer(file))
                .getMessage();

        assertTrue(message.contains("file=" + file) && message.endsWith(cause + " (save the file as UTF-8)"), message);
    }

    @Test
    void shouldKeepTheRulesUntilTheFileIsValidAndStable() throws IOException {
        Path file = Files.writeString(root.resolve("rules"), "\uFEFFalice read topic t\r\n");
        RulesFileAuthorizer rules = new RulesFileAuthorizer(file);
        Files.writeString(file, "alice write topic t\nbroken");
        rules.reload();
        rules.reload();
        Files.delete(file);
        rules.reload();
        rules.reload();
        Files.writeString(file, "");
        rules.reload();
        assertTrue(rules.allows(ALICE, READ, TOPIC, "t"));
        assertFalse(rules.allows(ALICE, WRITE, TOPIC, "t"));
        rules.reload();
        assertFalse(rules.allows(ALICE, READ, TOPIC, "t"));
    }

    @Test
    void shouldReadItsKeys() {
        Properties keys = new Properties();
        keys.setProperty("authorizer.class.name", ReadOnly.class.getName());
        keys.setProperty("super.users", "User:root; CN=ops, O=Acme");
        keys.setProperty("broker.users", "b1;b2");
        AccessControl access = new AccessControl(SecurityConfig.from(keys), Set.of());
        assertTrue(access.caller(ALICE, "").maySee(TOPIC, "t"));
        assertNotNull(access.caller(ALICE, "").check(WRITE, TOPIC, "t"));
        assertNull(access.caller(new Principal("CN=ops,O=Acme"), ""));
        assertFalse(access.mayActAsBroker(new Principal("root")));
        assertTrue(access.mayActAsBroker(new Principal("b2")));
        for (String name : List.of("kafka.security.authorizer.AclAuthorizer", "java.lang.String")) {
            keys.setProperty("authorizer.class.name", name);
            assertThrows(IllegalArgumentException.class, () -> new AccessControl(SecurityConfig.from(keys), Set.of()));
        }
        keys.setProperty("super.users", "User:a,User:b");
        assertThrows(IllegalArgumentException.class, () -> SecurityConfig.from(keys));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"CN=a;CN=b\"", "'root'", "User:/O=Acme/CN=a"})
    void shouldRejectASuperUserThatMatchesNoCaller(String name) {
        SecurityConfig config =
                SecurityConfig.builder().superUsers(List.of(name)).build();
        assertThrows(IllegalArgumentException.class, () -> new AccessControl(config, Set.of()));
    }

    @Test
    void shouldAllowWithoutAllocating() {
        Caller caller =
                new Caller(ALICE, "", new AccessRules("alice read topic t\n* write topic t*"), new DenialLog(() -> 0));
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        assertNull(caller.check(WRITE, TOPIC, "t"));
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 100_000; i++) {
            assertNull(caller.check(WRITE, TOPIC, "t"));
        }
        assertTrue(threads.getCurrentThreadAllocatedBytes() - before < 100_000);
    }

    @Test
    void shouldLimitAndEscapeLoggedDenials() {
        AtomicLong nowNs = new AtomicLong();
        Caller caller = new Caller(ALICE, "here", new AccessRules(""), new DenialLog(nowNs::get));
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        Logger logger = (Logger) LoggerFactory.getLogger(DenialLog.class);
        logger.setLevel(Level.WARN);
        logger.addAppender(lines);
        try {
            for (int i = 0; i < 100; i++) {
                caller.check(READ, GROUP, "g" + i);
            }
            nowNs.set(Duration.ofSeconds(10).toNanos());
            caller.check(READ, GROUP, "a\nb");
            caller.check(READ, GROUP, "a\nb");
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }
        assertEquals(11, lines.list.size());
        assertEquals(
                "denied a request: total=101, peer=here, not authorized: principal=alice, right=READ, group=a\\nb",
                lines.list.get(10).getFormattedMessage());
    }
}
