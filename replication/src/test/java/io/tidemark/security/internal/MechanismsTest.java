package io.tidemark.security.internal;

import static io.tidemark.security.internal.ScramHash.SHA_256;
import static io.tidemark.security.internal.ScramHash.SHA_512;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.security.SecurityConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** The keys, messages and settings of PLAIN and SCRAM-SHA-512. */
class MechanismsTest {
    private static final String PASSWORD = " sésame,=\u00a0🔑 ";
    private static final String EMPTY = ScramUsers.initialText();
    private static final String CURRENT = users(EMPTY).textWith("zoë", PASSWORD.toCharArray());
    private static final String SHA_512_LINE = CURRENT.substring(CURRENT.indexOf("#sha512"));
    private static final String RELEASED = CURRENT.replace(SHA_512_LINE, "");

    private static ScramUsers users(String text) {
        return new ScramUsers(Path.of("users"), text);
    }

    private static boolean acceptsSha512(String text) {
        return users(text).verifier("zoë", SHA_512).hasPassword(PASSWORD.toCharArray());
    }

    private static PlainLogin plain(String message) throws ScramException {
        return new PlainLogin(users(RELEASED), message.getBytes(UTF_8));
    }

    @Test
    void shouldWriteSha512KeysOnALineThatRelease02Ignores() {
        assertTrue(acceptsSha512(CURRENT));
        assertTrue(acceptsSha512(CURRENT.replace("\n", " \r\n")));
        assertFalse(users(CURRENT).lacksKeys("zoë", SHA_512));
        assertEquals(1, SHA_512_LINE.lines().count());
        assertTrue(RELEASED.substring(EMPTY.length()).matches("zoë SCRAM-SHA-256\\S+\n"));
    }

    @Test
    void shouldIgnoreSha512KeysThatRelease02LeftBehind() {
        String changed = RELEASED.replaceAll("zoë .*", "zoë ").strip() + " "
                + ScramVerifier.of(SHA_256, new char[] {'x'}, new byte[ScramVerifier.SALT_BYTES])
                        .encode() + "\n" + SHA_512_LINE;
        assertFalse(acceptsSha512(changed));
        assertTrue(users(changed).lacksKeys("zoë", SHA_512));
        String removed = EMPTY + SHA_512_LINE;
        assertFalse(acceptsSha512(removed));
        assertEquals(List.of(), users(removed).names());
    }

    @Test
    void shouldReplaceAndRemoveBothLinesOfAUser() {
        String changed = users(CURRENT + "#sha512 is new\n").textWith("zoë", new char[] {'x'});
        assertFalse(acceptsSha512(changed));
        assertFalse(changed.contains(SHA_512_LINE));
        assertEquals(EMPTY + "#sha512 is new\n", users(changed).textWithout("zoë"));
        assertTrue(acceptsSha512(users(RELEASED).textWith("zoë", PASSWORD.toCharArray())));
    }

    @Test
    void shouldNotRevealAUserByTheSaltsOfTwoMechanisms() {
        for (String text : List.of(CURRENT, RELEASED, EMPTY)) {
            ScramUsers users = users(text);
            assertArrayEquals(
                    users.verifier("zoë", SHA_256).salt(),
                    users.verifier("zoë", SHA_512).salt());
            assertEquals(text.equals(RELEASED), users.lacksKeys("zoë", SHA_512));
            assertFalse(users.lacksKeys("zoë", SHA_256));
        }
    }

    @Test
    void shouldCheckPlainPasswordsAgainstSha256Keys() throws ScramException {
        assertTrue(plain("\0zoë\0" + PASSWORD).isCorrect());
        assertTrue(plain("zoë\0zoë\0" + PASSWORD).isCorrect());
        assertFalse(plain("\0zoë\0" + PASSWORD.strip()).isCorrect());
        PlainLogin swapped = plain("\0" + PASSWORD + "\0zoë");
        assertFalse(swapped.isCorrect());
        assertEquals("(unknown)", swapped.loggableUser());
    }

    @Test
    void shouldRejectMalformedPlainMessagesWithoutQuotingThem() {
        for (String message : List.of(
                "",
                "\0\0",
                "sésame",
                "zoë\0sésame",
                "\0zoë\0",
                "zoë\0\0sésame",
                "\0zoë\0sésame\0",
                "admin\0zoë\0sésame",
                "\0zoë\0" + "sésame".repeat(1000))) {
            String error = assertThrows(ScramException.class, () -> plain(message), message)
                    .getMessage();
            assertFalse(error.contains("sésame"), error);
        }
        assertThrows(ScramException.class, () -> new PlainLogin(users(RELEASED), "\0a\0é".getBytes(ISO_8859_1)));
    }

    @Test
    void shouldAcceptKafkasListOfMechanisms() {
        Properties properties = new Properties();
        properties.put("sasl.credentials.file", "users");
        for (String invalid : List.of("", "GSSAPI", "SCRAM-SHA-512,OAUTHBEARER", "SCRAM-SHA-512,PLAIN")) {
            properties.put("sasl.enabled.mechanisms", invalid);
            String error = assertThrows(IllegalArgumentException.class, () -> SecurityConfig.from(properties))
                    .getMessage();
            assertTrue(error.startsWith("sasl.enabled.mechanisms"), error);
        }
        properties.put("ssl.keystore.location", "broker.pem");
        properties.put("sasl.enabled.mechanisms", "scram-sha-512, PLAIN");
        assertEquals(
                List.of("SCRAM-SHA-512", "PLAIN"),
                SecurityConfig.from(properties).enabledMechanisms());
    }
}
