package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.MemberHosts;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Addresses that cannot work. No test here opens a connection. */
class MemberAddressesTest {
    private static MemberList list(String text) {
        return MemberList.parse(URI.create("zk+embedded://" + text));
    }

    private static MemberAddresses first(MemberList members) {
        return new MemberAddresses(members.withId(1), members.bind());
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.1.1, 192.0.2.2, '',              'cannot reach: member=h1:2181, address=127.0.1.1'",
        "192.0.2.1, ::1,       '',              'cannot reach: member=h2:2181'",
        "192.0.2.1, 192.0.2.1, '',              'two members resolve to one address'",
        "192.0.2.1, 0.0.0.0,   '',              'not that of one host'",
        "192.0.2.1, 192.0.2.2, ?bind=127.0.0.1, 'listens on a loopback address'",
        "127.0.1.1, 192.0.2.2, ?bind=0.0.0.0,",
        "127.0.0.2, 127.0.0.3, '',",
        "192.0.2.1, 192.0.2.2, '',"
    })
    void shouldNameAConflictOfResolvedNames(String h1, String h2, String query, String expected) {
        MemberList members = list("h1,h2,h3/t" + query);
        Map<String, String> names = Map.of("h1", h1, "h2", h2);
        String conflict = first(members)
                .conflict(
                        members.all(),
                        name -> name.equals("h3")
                                ? null
                                : new InetSocketAddress(names.getOrDefault(name, name), 0).getAddress());

        if (expected == null) {
            assertNull(conflict);
        } else {
            assertTrue(String.valueOf(conflict).contains(expected), conflict);
        }
    }

    @Test
    void shouldAdviseABindAddressForAnAddressOfAnotherHost() {
        String uri = "203.0.113.1:" + TestEnsemble.threeFreePorts() + ",203.0.113.2,203.0.113.3/t";
        String message = assertThrows(CoordinationException.class, first(list(uri))::requireFreePorts)
                .getMessage();

        assertTrue(message.contains("is not an address of this host") && message.contains("bind=0.0.0.0"), message);
        first(list(uri + "?bind=127.0.0.1")).requireFreePorts();
    }

    @Test
    void shouldNeedTlsToBindBeyondLoopback() {
        MemberList members = list("127.0.0.1:1,127.0.0.1:4,127.0.0.1:7/t?bind=0.0.0.0");

        assertThrows(IllegalArgumentException.class, () -> members.checkSecurity(CoordinationSecurity.none()));
    }

    @Test
    void shouldExplainThatAListCannotHoldIpv6Addresses() {
        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> Coordinations.memberHosts("zk+embedded://[::1]:1,[::1]:4,[::1]:7/t", 1))
                .getMessage();

        assertTrue(message.contains("list IPv6 hosts by name"), message);
    }

    @Test
    void shouldTellABrokerItsHosts() {
        assertEquals(
                new MemberHosts("h2", "::", List.of("h1", "h3")),
                Coordinations.memberHosts("zk+embedded://h1,h2,h3/t?bind=[::]", 2)
                        .orElseThrow());
    }
}
