/** Replicated state for an application. */
open module io.tidemark.statemachine {
    requires transitive tidemark.replication;
    requires org.slf4j;

    exports io.tidemark.statemachine;
}
