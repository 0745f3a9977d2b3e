package io.tidemark.coordination.postgres;

import javax.sql.DataSource;

/** Takes connections from the application's data source. */
record Pool(DataSource source) implements Connector {
    private static final int CONNECTIONS = 2;

    Pool {
        int size = maximumSize(source);
        if (size > 0 && size <= CONNECTIONS) {
            throw new IllegalArgumentException("the connection pool is too small: maximumPoolSize=" + size
                    + "; Tidemark keeps " + CONNECTIONS + " connections, so raise it by that number");
        }
    }

    /** JDBC has no method for this. The name is that of HikariCP. */
    private static int maximumSize(DataSource source) {
        try {
            return source.getClass().getMethod("getMaximumPoolSize").invoke(source) instanceof Integer size ? size : 0;
        } catch (ReflectiveOperationException otherPool) {
            return 0;
        }
    }

    @Override
    public void connect(Link link) {
        link.open(servers(), source::getConnection);
    }

    /** Omits {@code toString}, which may contain a password. */
    @Override
    public String servers() {
        return source.getClass().getSimpleName();
    }
}
