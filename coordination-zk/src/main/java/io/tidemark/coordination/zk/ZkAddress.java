package io.tidemark.coordination.zk;

import io.tidemark.coordination.Key;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed {@code zk://} URI.
 *
 * @param servers comma-separated {@code host:port} pairs
 * @param chroot the parent node of all keys, such as {@code /tidemark}; empty for the root
 */
record ZkAddress(String servers, int serverCount, String chroot) {
    private static final int DEFAULT_PORT = 2181;
    private static final int PORT_MAX = 65_535;
    private static final int CHROOT_LENGTH_MAX = 256;
    private static final int SERVERS_MAX = 64;
    private static final Pattern PUBLISHED = Pattern.compile("(?m)^#tidemark\\.servers=([\\w.:,\\[\\]-]+)$");

    /** Parses {@code zk://h1:2181,h2:2181/chroot}; ports are optional. User info is rejected and never echoed. */
    static ZkAddress parse(URI uri) {
        String authority = uri.getRawAuthority();
        if (authority == null || authority.isEmpty()) {
            throw new IllegalArgumentException(
                    "ZooKeeper address names no server; use zk://host:2181,host:2181/chroot");
        }
        if (authority.indexOf('@') >= 0) {
            throw new IllegalArgumentException(
                    "ZooKeeper address must not contain credentials; remove the part before the '@'");
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw new IllegalArgumentException("ZooKeeper address must not have a query or fragment: uri=" + uri
                    + "; use zk://host:2181,host:2181/chroot");
        }
        List<String> servers = new ArrayList<>();
        for (String server : authority.split(",", -1)) {
            servers.add(withPort(server, uri));
        }
        if (servers.size() > SERVERS_MAX) {
            throw new IllegalArgumentException(
                    "ZooKeeper address names too many servers: count=" + servers.size() + ", max=" + SERVERS_MAX);
        }
        return new ZkAddress(String.join(",", servers), servers.size(), chroot(uri));
    }

    /** Returns the servers that an embedded ensemble has published after a change of its members, if any. */
    Optional<ZkAddress> publishedIn(byte[] configNode) {
        Matcher list = PUBLISHED.matcher(new String(configNode, StandardCharsets.UTF_8));
        return list.find()
                ? Optional.of(new ZkAddress(list.group(1), list.group(1).split(",", -1).length, chroot))
                : Optional.empty();
    }

    private static String withPort(String server, URI uri) {
        int colon = server.startsWith("[") ? server.indexOf(':', server.indexOf(']') + 1) : server.indexOf(':');
        String host = colon < 0 ? server : server.substring(0, colon);
        String port = colon < 0 ? Integer.toString(DEFAULT_PORT) : server.substring(colon + 1);
        if (host.isEmpty() || !port.matches("[0-9]{1,5}") || Integer.parseInt(port) > PORT_MAX) {
            throw new IllegalArgumentException(
                    "ZooKeeper address has a bad server: server=" + server + ", uri=" + uri + "; use host:port");
        }
        return host + ":" + port;
    }

    private static String chroot(URI uri) {
        String path = uri.getPath();
        if (path == null || path.isEmpty() || path.equals("/")) {
            return "";
        }
        if (path.length() > CHROOT_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "ZooKeeper chroot is too long: length=" + path.length() + ", max=" + CHROOT_LENGTH_MAX);
        }
        return Key.of(path).path();
    }
}
