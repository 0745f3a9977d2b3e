/** A common API for coordination services, and an in-process back end. */
@SuppressWarnings("module") // The targets of the qualified export are built later.
module io.tidemark.coordination {
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports io.tidemark.coordination;
    exports io.tidemark.coordination.local;
    exports io.tidemark.coordination.spi;
    exports io.tidemark.coordination.thread to
            io.tidemark.coordination.etcd,
            io.tidemark.coordination.zk;

    uses io.tidemark.coordination.CoordinationProvider;

    provides io.tidemark.coordination.CoordinationProvider with
            io.tidemark.coordination.local.LocalCoordinationProvider;
}
