package io.tidemark.client.internal.agent;

import java.util.ArrayList;
import java.util.List;

/** A broker address. In text form, IPv6 addresses are enclosed in brackets. */
public record HostPort(String host, int port) {
    private static final int PORT_MAX = 65_535;

    /**
     * Parses a comma-separated list of one or more {@code host:port} addresses, which may end with a comma.
     *
     * @throws IllegalArgumentException naming the malformed address
     */
    public static List<HostPort> parse(String text) {
        final List<HostPort> addresses = new ArrayList<>();
        for (String part : text.replaceFirst(",\\s*$", "").split(",", -1)) {
            final String address = part.strip();
            final int colon = address.lastIndexOf(':');
            if (colon <= 0) {
                throw malformed(text, address);
            }
            String host = address.substring(0, colon);
            if (host.startsWith("[") && host.endsWith("]")) {
                host = host.substring(1, host.length() - 1);
            }
            try {
                final int port = Integer.parseInt(address.substring(colon + 1));
                if (port < 1 || port > PORT_MAX || host.isBlank()) {
                    throw malformed(text, address);
                }
                addresses.add(new HostPort(host, port));
            } catch (NumberFormatException e) {
                throw malformed(text, address);
            }
        }
        return addresses;
    }

    private static IllegalArgumentException malformed(String text, String address) {
        return new IllegalArgumentException("not an address: address=" + address + ", target=" + text
                + "; name brokers as host:port, separated by commas, or give a coordination URI such as"
                + " zk://host:2181/chroot");
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
