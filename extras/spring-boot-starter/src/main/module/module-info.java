/** Auto-configuration for Spring Boot 3 and 4. */
open module io.tidemark.spring {
    requires transitive io.tidemark.statemachine;
    requires transitive tidemark.replication;
    // Through this automatic module, the starter reads all others: the rest of Spring, and Micrometer.
    requires transitive spring.boot.autoconfigure;
    requires spring.boot;
    requires spring.context;
    requires spring.core;
    requires com.fasterxml.jackson.core;
    requires org.slf4j;
    requires static com.fasterxml.jackson.databind;
    requires static io.tidemark.backup;
    requires static io.tidemark.jdbc;
    requires static java.sql;
    requires static tools.jackson.databind;

    exports io.tidemark.spring;
}
