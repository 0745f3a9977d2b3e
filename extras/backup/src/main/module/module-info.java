/** Continuous backup and restore of the topics of a running cluster. */
module io.tidemark.backup {
    requires transitive tidemark.replication;
    requires org.slf4j;

    exports io.tidemark.backup;
}
