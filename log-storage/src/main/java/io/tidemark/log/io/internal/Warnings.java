package io.tidemark.log.io.internal;

/** Logs the module's warnings. A logger is looked up only when it is used, because initializing one opens files. */
public final class Warnings {
    private Warnings() {}

    public static void ofLog(String text) {
        System.getLogger(LoggerNames.LOG).log(System.Logger.Level.WARNING, text);
    }

    public static void ofStore(String text) {
        System.getLogger(LoggerNames.STORE).log(System.Logger.Level.WARNING, text);
    }
}
