package io.tidemark.jmh.cluster;

import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** An etcd child process on free ports, which may not listen yet. */
public record LoopbackEtcd(Process process, String uri) {
    public static LoopbackEtcd start(Path directory) {
        int port = Ports.findFree(2);
        String client = "http://" + Startup.HOST + ":" + port;
        String peer = "http://" + Startup.HOST + ":" + (port + 1);
        ProcessBuilder builder = new ProcessBuilder(
                "etcd",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        try {
            Process process = Processes.start(builder, directory.resolve("etcd.log"));
            return new LoopbackEtcd(process, "etcd://" + Startup.HOST + ":" + port + "/bench");
        } catch (IOException failed) {
            throw new UncheckedIOException("etcd cannot be started; install Debian's etcd-server", failed);
        }
    }
}
