package io.tidemark.jmh.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** An etcd child process on free ports, which may not listen yet. */
public record LoopbackEtcd(Process process, String uri) {
    public static LoopbackEtcd start(Path directory) {
        int[] ports = LoopbackPorts.take(2);
        String client = "http://" + Startup.HOST + ":" + ports[0];
        String peer = "http://" + Startup.HOST + ":" + ports[1];
        ProcessBuilder builder = new ProcessBuilder(
                "etcd",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        builder.redirectErrorStream(true)
                .redirectOutput(directory.resolve("etcd.log").toFile());
        try {
            return new LoopbackEtcd(builder.start(), "etcd://" + Startup.HOST + ":" + ports[0] + "/bench");
        } catch (IOException failed) {
            throw new UncheckedIOException("etcd cannot be started; install Debian's etcd-server", failed);
        }
    }
}
