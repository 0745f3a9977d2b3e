package io.tidemark.kafka.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.AccessRule;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AclHandlerTest {
    @Test
    @Tag("slow")
    void shouldBoundAListing() {
        List<AccessRule> many = IntStream.rangeClosed(0, AclHandler.ACLS_MAX)
                .mapToObj(i -> new AccessRule("user" + i, Set.of(Right.READ), ResourceType.TOPIC, "orders", false))
                .toList();
        assertEquals(
                AclHandler.ACLS_MAX,
                AclHandler.matching(many.subList(1, many.size()), AclBindingFilter.ANY)
                        .get(0)
                        .acls()
                        .size());
        assertThrows(AdminOutcome.Rejection.class, () -> AclHandler.matching(many, AclBindingFilter.ANY));
    }
}
