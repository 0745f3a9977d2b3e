/** A JUnit 5 extension that runs brokers for a test. */
open module io.tidemark.junit {
    requires transitive org.junit.jupiter.api;
    requires transitive tidemark.replication;

    exports io.tidemark.junit;
}
