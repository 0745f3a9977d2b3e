package io.tidemark.security.internal;

import static io.tidemark.security.internal.ScramHash.SHA_256;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The constants are the example in section 3 of RFC 7677. */
class ScramTest {
    private static final String CLIENT_NONCE = "rOprNGfwEbeRWgbNEkqO";
    private static final String SERVER_NONCE = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static final String NONCE = CLIENT_NONCE + SERVER_NONCE;
    private static final String SALT_TEXT = "W22ZaJ0SNY7soEsUEjb6gQ==";
    private static final byte[] SALT = Base64.getDecoder().decode(SALT_TEXT);
    private static final String FIRST_BARE = "n=user,r=" + CLIENT_NONCE;
    private static final String CLIENT_FIRST = "n,," + FIRST_BARE;
    private static final String SERVER_FIRST = "r=" + NONCE + ",s=" + SALT_TEXT + ",i=4096";
    private static final String CLIENT_FINAL = "c=biws,r=" + NONCE + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    private static final String SERVER_FINAL = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
    private static final String MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";
    private static final ScramLogin LOGIN = new ScramLogin("user", "pencil".toCharArray());
    private static final ScramUsers USERS = users(ScramUsers.initialText() + "user "
            + ScramVerifier.of(SHA_256, "pencil".toCharArray(), SALT).encode());

    @Test
    void shouldMatchTheRfcAsClient() throws ScramException {
        ScramClient client = new ScramClient(LOGIN, CLIENT_NONCE);
        assertArrayEquals(bytes(CLIENT_FIRST), client.firstMessage());
        assertArrayEquals(bytes(CLIENT_FINAL), client.finalMessage(bytes(SERVER_FIRST)));
        client.verify(bytes(SERVER_FINAL));
        for (String wrong : List.of(SERVER_FINAL.replace("6rr", "7rr"), "v=", "", "e=other-error")) {
            assertThrows(ScramException.class, () -> client.verify(bytes(wrong)), wrong);
        }
    }

    @Test
    void shouldMatchTheRfcAsServer() throws ScramException {
        ScramServer server = new ScramServer(USERS, SHA_256, SERVER_NONCE);
        assertArrayEquals(bytes(SERVER_FIRST), server.respond(bytes(CLIENT_FIRST)));
        assertNull(server.principal());
        assertArrayEquals(bytes(SERVER_FINAL), server.respond(bytes(CLIENT_FINAL)));
        assertEquals(new Principal("user"), server.principal());
    }

    @ParameterizedTest
    @EnumSource
    void shouldServeKafkasJavaClient(ScramHash hash) throws Exception {
        String user = "a,b=2C=";
        char[] password = "pä,ß=\u00a0\u2168🔑".toCharArray();
        ScramServer server = new ScramServer(users(USERS.textWith(user, password)), hash);
        ScramSaslClient client = new ScramSaslClient(ScramMechanism.forMechanismName(hash.mechanism()), callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName(user);
                } else if (callback instanceof PasswordCallback secret) {
                    secret.setPassword(password);
                } else if (callback instanceof ScramExtensionsCallback extensions) {
                    extensions.extensions(Map.of("tokenauth", "false"));
                }
            }
        });
        byte[] challenge = server.respond(client.evaluateChallenge(new byte[0]));
        client.evaluateChallenge(server.respond(client.evaluateChallenge(challenge)));
        assertTrue(client.isComplete());
        assertEquals(new Principal(user), server.principal());
    }

    @Test
    void shouldAcceptTheVariantsOfOtherClients() throws ScramException {
        Principal user = new Principal("user");
        assertEquals(user, finish("n,,", "c=biws,r=" + CLIENT_NONCE + NONCE).principal());
        assertEquals(user, finish("y,,", "c=eSws,r=" + NONCE + ",x=1").principal());
        assertEquals(user, finish("n,a=user,", "c=bixhPXVzZXIs,r=" + NONCE).principal());
    }

    @Test
    void shouldRejectAValidProofOfAnotherNonceOrHeader() throws ScramException {
        assertThrows(ScramException.class, () -> finish("n,,", "c=biws,r=" + CLIENT_NONCE));
        assertThrows(ScramException.class, () -> finish("y,,", "c=biws,r=" + NONCE));
        ScramServer later = new ScramServer(USERS, SHA_256);
        later.respond(bytes(CLIENT_FIRST));
        assertThrows(ScramException.class, () -> later.respond(bytes(CLIENT_FINAL)));
    }

    @Test
    void shouldRejectMalformedFirstMessages() {
        for (String first : List.of(
                "",
                "n",
                "n,,",
                "n,,n=user",
                "n,,n=,r=x",
                "n,,n=a=b,r=x",
                "n,,n=user,r=x y",
                "p=tls-unique,," + FIRST_BARE,
                "n,a=admin," + FIRST_BARE,
                "n,,m=x," + FIRST_BARE,
                CLIENT_FIRST + ",tokenauth=true",
                CLIENT_FIRST + "x".repeat(2048))) {
            assertThrows(ScramException.class, () -> new ScramServer(USERS, SHA_256).respond(bytes(first)), first);
        }
    }

    @Test
    void shouldEndTheExchangeAfterATruncatedOrCorruptProof() throws ScramException {
        // The last two characters are padding, at least in part.
        for (int i = 0; i < CLIENT_FINAL.length() - 2; i++) {
            byte[] corrupt = bytes(CLIENT_FINAL);
            corrupt[i] ^= 1;
            for (byte[] message : List.of(corrupt, Arrays.copyOf(corrupt, i))) {
                ScramServer server = new ScramServer(USERS, SHA_256, SERVER_NONCE);
                server.respond(bytes(CLIENT_FIRST));
                assertThrows(ScramException.class, () -> server.respond(message));
                assertThrows(ScramException.class, () -> server.respond(bytes(CLIENT_FINAL)));
                assertNull(server.principal());
            }
        }
    }

    @Test
    void shouldRejectUnsafeChallenges() {
        for (String challenge : List.of(
                SERVER_FIRST.replace("4096", "4095"),
                SERVER_FIRST.replace("4096", "16385"),
                SERVER_FIRST + "0000000000",
                SERVER_FIRST.replace(CLIENT_NONCE, "x"),
                SERVER_FIRST.replace(SERVER_NONCE, ""),
                SERVER_FIRST.replace(SALT_TEXT, ""),
                SERVER_FIRST.replace(SALT_TEXT, "=="))) {
            assertThrows(
                    ScramException.class,
                    () -> new ScramClient(LOGIN, CLIENT_NONCE).finalMessage(bytes(challenge)),
                    challenge);
        }
    }

    @Test
    void shouldTreatAnUnknownUserLikeAWrongPassword() throws ScramException {
        String challenge = challenge(USERS, "nobody");
        assertEquals(SERVER_FIRST, challenge.replaceAll("s=.{24}", "s=" + SALT_TEXT));
        assertEquals(challenge, challenge(users(USERS.textWith("new", new char[] {'x'})), "nobody"));
        assertNotEquals(challenge, challenge(USERS, "other"));
        assertNotEquals(challenge, challenge(users(ScramUsers.initialText()), "nobody"));
        for (String user : List.of("user", "nobody")) {
            ScramClient client = new ScramClient(new ScramLogin(user, "pen".toCharArray()));
            ScramServer server = new ScramServer(USERS, SHA_256);
            byte[] proof = client.finalMessage(server.respond(client.firstMessage()));
            assertEquals(
                    "wrong user name or password",
                    assertThrows(ScramException.class, () -> server.respond(proof))
                            .getMessage());
        }
    }

    @Test
    void shouldDeriveAKeyOnlyOnce() {
        assertSame(LOGIN.saltedPassword(SALT, 4096), LOGIN.saltedPassword(SALT.clone(), 4096));
    }

    @Test
    void shouldParseJaasEntries() {
        Map.of(
                        "username=\"u-1\" password=\"a\\\"b\\\\ ;=é\";",
                        "a\"b\\ ;=é",
                        "\r\n password = 'x//y' username='u-1' ; ",
                        "x//y",
                        "username=u-1 password=007;",
                        "007")
                .forEach((options, password) -> {
                    SecurityConfig login = jaas(MODULE + " required " + options);
                    assertEquals("u-1", login.username().orElseThrow());
                    assertEquals(password, login.password().orElseThrow().reveal());
                    assertFalse(login.toString().contains(password));
                });
    }

    @Test
    void shouldNotQuoteAnInvalidJaasEntry() {
        String valid = MODULE + " required username=u password=pencil;";
        for (String text : List.of(
                "",
                "pencil",
                valid + valid,
                valid.replace("Scram", "Plain"),
                valid.replace(";", ""),
                valid.replace("required", ""),
                valid.replace("=pencil", "=\"pencil"),
                valid.replace(";", " pencil=1;"))) {
            String message = assertThrows(IllegalArgumentException.class, () -> jaas(text))
                    .toString();
            assertTrue(message.contains("sasl.jaas.config"), message);
            assertFalse(message.contains("pencil"), message);
        }
    }

    /** Runs an exchange whose final message is correctly signed. */
    private static ScramServer finish(String header, String withoutProof) throws ScramException {
        ScramServer server = new ScramServer(USERS, SHA_256, SERVER_NONCE);
        server.respond(bytes(header + FIRST_BARE));
        byte[] key = SHA_256.clientKey(LOGIN.saltedPassword(SALT, 4096));
        byte[] signature = SHA_256.hmac(SHA_256.digest(key), FIRST_BARE + "," + SERVER_FIRST + "," + withoutProof);
        server.respond(bytes(withoutProof + ",p=" + Scram.base64(Scram.xor(key, signature))));
        return server;
    }

    private static String challenge(ScramUsers users, String user) throws ScramException {
        return new String(
                new ScramServer(users, SHA_256, SERVER_NONCE).respond(bytes(CLIENT_FIRST.replace("user", user))),
                UTF_8);
    }

    private static ScramUsers users(String text) {
        return new ScramUsers(Path.of("users"), text);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static SecurityConfig jaas(String text) {
        Properties properties = new Properties();
        properties.put("sasl.jaas.config", text);
        return SecurityConfig.from(properties);
    }
}
