package io.tidemark.tools.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.turbo.MDCFilter;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Makes Logback write to standard error. Reading this from XML would take a third of a short command's time. */
public final class Logging extends ContextAwareBase implements Configurator {
    /** The system property with the root level. */
    public static final String LEVEL = "tidemark.log.level";

    /** At DEBUG, the last two print the headers of S3 requests, with the access key id and the session token. */
    private static final List<String> LIBRARIES = List.of(
            "io.netty", "io.grpc.netty.shaded", "io.tidemark.shaded", "software.amazon.awssdk", "org.apache.hc");

    @Override
    public ExecutionStatus configure(LoggerContext loggers) {
        if (System.getProperty("logback.configurationFile") != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        loggers.getStatusManager().add(new NopStatusListener());
        Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.toLevel(System.getProperty(LEVEL, "WARN")));
        root.addAppender(standardError(loggers));
        LIBRARIES.forEach(name -> loggers.getLogger(name).setLevel(Level.WARN));
        // ZooKeeper's client and server are verbose, and Tidemark logs the relevant events itself.
        loggers.getLogger("org.apache.zookeeper").setLevel(Level.ERROR);
        // Logs a stack trace for each failed handshake; Tidemark's error already has the reason.
        loggers.getLogger("org.apache.zookeeper.ClientCnxnSocketNetty").setLevel(Level.OFF);
        // Simulated brokers report injected faults all the time. They log only in a traced run.
        MDCFilter simulated = new MDCFilter();
        simulated.setMDCKey("simulated");
        simulated.setValue("true");
        simulated.setOnMatch("DENY");
        simulated.start();
        loggers.addTurboFilter(simulated);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static ConsoleAppender<ILoggingEvent> standardError(LoggerContext loggers) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder() {
            // Starting it loads 150 classes, and most commands log nothing.
            @Override
            public synchronized byte[] encode(ILoggingEvent event) {
                if (!isStarted()) {
                    start();
                }
                return super.encode(event);
            }
        };
        encoder.setContext(loggers);
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setPattern("%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} [%thread] %msg%n%ex{full}");
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(loggers);
        appender.setTarget("System.err");
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }
}
