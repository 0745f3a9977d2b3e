/** A common API for coordination services, and an in-process back end. */
module io.tidemark.coordination {
    requires org.apache.commons.io;
    requires org.slf4j;
    requires static transitive org.jspecify;
    requires static org.jetbrains.annotations;

    exports io.tidemark.coordination;
    exports io.tidemark.coordination.local;
    exports io.tidemark.coordination.spi;
    // Not API. Tidemark's other jars use these, also from the class path.
    exports io.tidemark.coordination.internal;
    exports io.tidemark.coordination.internal.support;
    exports io.tidemark.coordination.thread;

    uses io.tidemark.coordination.CoordinationProvider;

    provides io.tidemark.coordination.CoordinationProvider with
            io.tidemark.coordination.local.LocalCoordinationProvider;
}
