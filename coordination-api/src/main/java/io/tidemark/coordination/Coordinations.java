package io.tidemark.coordination;

import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.coordination.internal.support.LocalUri;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;

/** Opens a {@link Coordination}, selecting the back end by URI scheme. */
public final class Coordinations {
    private Coordinations() {}

    /**
     * Opens a client from a URI string. {@code local:}, which is not a valid {@link URI}, means {@code local:memory}.
     *
     * @return the client, which the caller must close
     * @throws IllegalArgumentException if the URI is invalid or no back end supports its scheme
     */
    public static Coordination open(String uri, CoordinationConfig config) {
        return open(parse(uri), config);
    }

    /**
     * Parses a URI as {@link #open(String, CoordinationConfig)} does. A {@code local:} path may contain spaces, and on
     * Windows it may be written as {@code local:C:\data}. The result includes a password, so do not log it.
     *
     * @throws IllegalArgumentException if the string is not a URI
     */
    public static URI parse(String uri) {
        String normal = UriLogin.of(uri).reveal();
        try {
            return new URI(uri.equals("local:") ? "local:memory" : LocalUri.quote(normal));
        } catch (URISyntaxException malformed) {
            throw new IllegalArgumentException("not a coordination URI: " + malformed.getReason()
                    + (uri.contains("[") && uri.contains(",") ? "; list IPv6 hosts by name" : "")
                    + "; use a URI such as zk://host:2181/chroot or local:");
        }
    }

    /**
     * Opens a client with the back end for the URI's scheme. Does no network I/O.
     *
     * @param uri the service address, such as {@code zk://h1:2181,h2:2181/chroot} or {@code local:memory}
     * @param config the client settings
     * @return the client, which the caller must close
     * @throws IllegalArgumentException if the URI is invalid or no back end on the class path or module path supports
     *     its scheme
     */
    public static Coordination open(URI uri, CoordinationConfig config) {
        Objects.requireNonNull(config, "config");
        URI normal = UriLogin.isConnectionString(uri.toString()) ? parse(uri.toString()) : uri;
        return provider(normal).open(normal, config);
    }

    /**
     * Starts this host's member of the service, if the URI names one that runs inside its users' processes. A broker
     * calls this by itself.
     *
     * @return the member, which the caller must close; empty for a separate service and for {@code local:}
     * @throws IllegalArgumentException if the URI is invalid, does not fit the settings, or has no back end
     * @throws CoordinationException if the member cannot start
     */
    public static Optional<CoordinationServer> serve(String uri, CoordinationServer.Config config) {
        URI parsed = parse(uri);
        return provider(parsed).serve(parsed, config);
    }

    /**
     * Returns the hosts of the member that {@link #serve} would start, and of the others. Looks up no name.
     *
     * @return empty for a separate service and for {@code local:}
     * @throws IllegalArgumentException if the URI is invalid, has no member with this id, or has no back end
     */
    public static Optional<MemberHosts> memberHosts(String uri, int id) {
        URI parsed = parse(uri);
        return provider(parsed).memberHosts(parsed, id);
    }

    /**
     * Returns the means to list and change the members of an embedded ensemble. Does not connect yet.
     *
     * @param uri lists at least one current member, and has the members' path
     * @param config the brokers' credentials and TLS files; its operation timeout limits each step of a change
     * @throws IllegalArgumentException if the URI is invalid or its back end has no embedded members
     */
    public static CoordinationMembers members(String uri, CoordinationConfig config) {
        URI parsed = parse(uri);
        return provider(parsed).members(parsed, config);
    }

    /**
     * Makes this host's stopped member the only one of a new ensemble that has its data, after a majority was lost.
     * Writes that the member lacks are lost, and the former members are rejected from then on.
     *
     * @throws IllegalArgumentException if the URI is invalid or its back end has no embedded members
     * @throws CoordinationException if the member runs or is empty, or another one reports a quorum or later data
     */
    public static void forceNewEnsemble(String uri, CoordinationServer.Config config) {
        URI parsed = parse(uri);
        provider(parsed).forceNewEnsemble(parsed, config);
    }

    private static CoordinationProvider provider(URI uri) {
        String scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
        Set<String> known = new TreeSet<>();
        for (CoordinationProvider provider : ServiceLoader.load(CoordinationProvider.class, loader())) {
            if (provider.scheme().equals(scheme)) {
                return provider;
            }
            known.add(provider.scheme());
        }
        throw new IllegalArgumentException("no coordination back end serves this scheme: scheme=" + scheme + ", uri="
                + withoutUserInfo(uri) + ", known=" + known + "; use a known scheme or add the back end's artifact");
    }

    /** Avoids the context class loader, which in a container may not see the back ends. */
    private static ClassLoader loader() {
        return Coordinations.class.getClassLoader();
    }

    private static String withoutUserInfo(URI uri) {
        String text = uri.toString();
        int at = text.lastIndexOf('@');
        int slashes = text.indexOf("//");
        return at < 0 || slashes < 0 || slashes > at ? text : text.substring(0, slashes + 2) + text.substring(at + 1);
    }
}
