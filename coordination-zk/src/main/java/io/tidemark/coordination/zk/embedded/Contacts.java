package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The last greeting from each address. Thread-safe. */
final class Contacts {
    private static final int ADDRESSES_MAX = 32;
    private static final long RECENT_NS = TimeUnit.SECONDS.toNanos(3);

    private final LongSupplier nanoClock;
    private final Map<String, Contact> byAddress = new LinkedHashMap<>();

    private record Contact(Greeting greeting, long atNs) {}

    Contacts(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Returns the previous greeting from that address, or null. */
    @Nullable
    synchronized Greeting record(Member sender, Greeting greeting) {
        Contact earlier = byAddress.remove(sender.toString());
        if (byAddress.size() == ADDRESSES_MAX) {
            byAddress.remove(byAddress.keySet().iterator().next());
        }
        byAddress.put(sender.toString(), new Contact(greeting, nanoClock.getAsLong()));
        return earlier == null ? null : earlier.greeting();
    }

    @Nullable
    synchronized Greeting latest(Member member) {
        Contact contact = byAddress.get(member.toString());
        return contact == null ? null : contact.greeting();
    }

    synchronized Map<String, Greeting> recent() {
        long nowNs = nanoClock.getAsLong();
        Map<String, Greeting> recent = new HashMap<>();
        byAddress.forEach((address, contact) -> {
            if (nowNs - contact.atNs() < RECENT_NS) {
                recent.put(address, contact.greeting());
            }
        });
        return recent;
    }
}
