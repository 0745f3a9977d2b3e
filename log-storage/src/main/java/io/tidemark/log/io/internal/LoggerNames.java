package io.tidemark.log.io.internal;

/** The names of the module's loggers, which applications configure. They are those of the API classes. */
public final class LoggerNames {
    public static final String LOG = "io.tidemark.log.Log";
    public static final String STORE = "io.tidemark.log.LogStore";

    private LoggerNames() {}
}
