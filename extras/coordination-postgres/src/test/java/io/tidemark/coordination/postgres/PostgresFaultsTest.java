package io.tidemark.coordination.postgres;

import io.tidemark.coordination.ConnectionFaultCases;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresFaultsTest extends ConnectionFaultCases {
    private TestServer server;

    PostgresFaultsTest() {
        super("postgresql", Duration.ofSeconds(4));
    }

    /** The cases use the database {@code test} and no credentials. */
    @Override
    protected int startServer(Path directory) {
        server = TestServer.create(directory).start();
        String user = System.getProperty("user.name");
        if (!user.equals("postgres") && !user.equals("tidemark")) {
            server.sql("CREATE ROLE \"" + user + "\" LOGIN");
        }
        server.sql("CREATE DATABASE test OWNER \"" + user + "\"");
        return server.port();
    }

    @Override
    protected void stopServer() {
        server.close();
    }
}
