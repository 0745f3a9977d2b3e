/** The PostgreSQL back end. */
open module io.tidemark.coordination.postgres {
    requires transitive io.tidemark.coordination;
    requires transitive java.sql;
    requires transitive org.postgresql.jdbc;
    requires org.slf4j;
    // The driver uses these, but its automatic module cannot say so.
    requires java.management;
    requires java.naming;

    exports io.tidemark.coordination.postgres;

    provides io.tidemark.coordination.CoordinationProvider with
            io.tidemark.coordination.postgres.PostgresCoordinationProvider;
}
