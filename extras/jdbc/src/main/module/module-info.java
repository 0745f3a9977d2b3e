/** An outbox and an inbox in the application's PostgreSQL database. */
module io.tidemark.jdbc {
    requires transitive java.sql;
    requires transitive tidemark.replication;
    requires org.slf4j;

    exports io.tidemark.jdbc;
    exports io.tidemark.jdbc.internal to
            io.tidemark.spring;
}
