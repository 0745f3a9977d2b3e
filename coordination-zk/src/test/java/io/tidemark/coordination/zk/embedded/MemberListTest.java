package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only parses; no address is looked up or connected to. */
class MemberListTest {
    private static final CoordinationSecurity NONE = CoordinationSecurity.none();

    private static MemberList parse(String rest) {
        return MemberList.parse(URI.create("zk+embedded://" + rest));
    }

    private static void assertRejected(String reason, Executable call) {
        String text = assertThrows(IllegalArgumentException.class, call).getMessage();
        assertTrue(text.contains(reason), text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a,b/t | three or five
            a,b,c,d/t | three or five
            a,b,/t | bad member
            a,b,c:0/t | bad member
            a,b,c:65534/t | bad member
            a,b,0.0.0.0/t | bad member
            a,b,A/t | overlap
            127.0.0.1:2181,localhost:2183,127.0.0.1:2187/t | overlap
            a,b,localhost/t | mixes loopback
            user:secret@a,b,c/t | credentials
            a,b,c/t?plaintext=yes | invalid option
            a,b,c/t?ids=1,2 | different id
            a,b,c/t?ids=1,2,2 | different id
            """)
    void shouldRejectAWrongList(String rest, String reason) {
        assertRejected(reason, () -> parse(rest));
    }

    @Test
    void shouldFindTheMemberOfABroker() {
        assertEquals("b:2181", parse("a,b,c:7/t").withId(2).toString());
        MemberList fromZero = parse("a,b,c:7/t?ids=0,1,2&plaintext=true");
        assertEquals("c:7", fromZero.withId(2).toString());
        assertEquals(URI.create("zk://a,b,c:7/t"), fromZero.clientUri());
        assertRejected("id=3, memberIds=[0, 1, 2]", () -> fromZero.withId(3));
    }

    @Test
    void shouldRequireMutualTlsOrAnOptOutBeyondLoopback() {
        MemberList remote = parse("a,b,c/t");
        TlsStore file = TlsStore.of(Path.of("host.pem"));
        assertRejected("needs TLS", () -> remote.checkSecurity(NONE));
        assertRejected("needs TLS", () -> parse("127.a,127.b,127.c/t").checkSecurity(NONE));
        assertRejected("set both", () -> remote.checkSecurity(NONE.with(TlsConfig.ofTrust(file))));
        assertRejected(
                "set both",
                () -> remote.checkSecurity(NONE.with(TlsConfig.ofJdkTrust().withKey(file))));
        assertRejected("SASL", () -> remote.checkSecurity(NONE.with(Credentials.sasl("u", Secret.of("p")))));
        assertDoesNotThrow(
                () -> remote.checkSecurity(NONE.with(TlsConfig.ofTrust(file).withKey(file))));
        assertDoesNotThrow(() -> parse("a,b,c/t?plaintext=true").checkSecurity(NONE));
        assertDoesNotThrow(() -> parse("localhost,127.0.0.2,127.0.0.3/t").checkSecurity(NONE));
    }
}
