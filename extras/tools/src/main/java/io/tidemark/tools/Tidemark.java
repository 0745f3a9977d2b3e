package io.tidemark.tools;

import io.tidemark.client.Acks;
import io.tidemark.tools.admin.ClusterCommand;
import io.tidemark.tools.admin.TopicCommand;
import io.tidemark.tools.backup.BackupCommand;
import io.tidemark.tools.check.CoordinationCommand;
import io.tidemark.tools.cli.Errors;
import io.tidemark.tools.cli.Examples;
import io.tidemark.tools.cli.KafkaOptions;
import io.tidemark.tools.cli.Logging;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.cli.VersionText;
import io.tidemark.tools.cluster.ZooKeeperCommand;
import io.tidemark.tools.console.ConsumeCommand;
import io.tidemark.tools.console.DeadLettersCommand;
import io.tidemark.tools.console.ProduceCommand;
import io.tidemark.tools.demo.DemoCommand;
import io.tidemark.tools.demo.DrillCommand;
import io.tidemark.tools.group.GroupCommand;
import io.tidemark.tools.log.LogCommand;
import io.tidemark.tools.metadata.MetadataCommand;
import io.tidemark.tools.perf.PerfCommand;
import io.tidemark.tools.remote.RemoteCommand;
import io.tidemark.tools.soak.SoakCommand;
import io.tidemark.tools.system.Screen;
import io.tidemark.tools.system.Terminal;
import io.tidemark.tools.transaction.TransactionCommand;
import io.tidemark.tools.user.UserCommand;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** Entry point of the {@code tidemark} command. */
@Command(
        name = "tidemark",
        description = "A replicated, partitioned commit log: brokers, topics, records, log files, and a demo.",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        versionProvider = VersionText.class,
        usageHelpAutoWidth = true,
        footerHeading = "%nExit codes: 0 success, 1 failure, 2 usage error.%n")
public final class Tidemark implements Runnable, Subcommand.Root {
    /** A strong reference: the JDK loses the level of a logger that is garbage collected. */
    private static final Logger GRPC = Logger.getLogger("io.grpc");

    private static final List<String> COMMANDS = List.of("""
            broker topic group transaction cluster user backup produce consume dead-letters log remote coordination \
            metadata perf demo demo-host drill soak simulate completion zookeeper""".split(" ", -1));

    private static final Set<String> FILE_TOOLS = Set.of("log", "remote", "metadata");

    private static final String NAME_CACHE_SECONDS = "2";

    private final Terminal terminal;
    private final Map<String, String> environment;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show stack traces of errors (as does the environment variable TIDEMARK_DEBUG).")
    private boolean debug;

    private Tidemark(Terminal terminal, Map<String, String> environment) {
        this.environment = environment;
        this.terminal = terminal;
    }

    public static void main(String[] args) {
        if (System.getProperty(Logging.LEVEL) == null) {
            System.setProperty(Logging.LEVEL, logLevel(List.of(args)));
        }
        if (args.length > 0 && FILE_TOOLS.contains(args[0])) {
            // The files that these create in a log get the owner, group and mode of its other files.
            System.setProperty("tidemark.tool", "true");
        }
        // gRPC logs its choice of socket type at INFO, bypassing logback.
        GRPC.setLevel(Level.WARNING);
        limitNameCache("networkaddress.cache.ttl", "sun.net.inetaddr.ttl");
        limitNameCache("networkaddress.cache.negative.ttl", "sun.net.inetaddr.negative.ttl");
        Terminal terminal = Terminal.standard();
        // Log lines and uncaught exceptions can quote users' text too.
        System.setErr(terminal.err());
        System.exit(run(terminal, args));
    }

    /** Lets this JVM find a peer's new address within seconds, unless the operator has chosen a time. */
    private static void limitNameCache(String securityProperty, String systemProperty) {
        String chosen = System.getProperty(systemProperty);
        String configured = Security.getProperty(securityProperty);
        // The JDK's own java.security sets the negative time to 10.
        boolean isDefault = configured == null || (securityProperty.contains("negative") && configured.equals("10"));
        if (isDefault) {
            Security.setProperty(securityProperty, chosen == null ? NAME_CACHE_SECONDS : chosen);
        }
    }

    /** The demo causes faults on purpose, and the warnings about them would hide its own lines. */
    private static String logLevel(List<String> args) {
        return switch (args.isEmpty() ? "" : args.get(0)) {
            case "broker" -> "INFO";
            case "demo" -> args.contains("--debug") ? "WARN" : "ERROR";
            default -> "WARN";
        };
    }

    /** Runs a command and returns its exit code. */
    static int run(Terminal terminal, String... args) {
        return run(terminal, System.getenv(), args);
    }

    static int run(Terminal terminal, Map<String, String> environment, String... args) {
        CommandLine line = commandLine(terminal, environment, args);
        int exitCode = line.execute(KafkaOptions.translate(line, HelpWords.translate(line, args)));
        // checkError flushes first.
        if (terminal.out().checkError() && exitCode == 0) {
            terminal.err()
                    .println("tidemark: cannot write to standard output, so the output is incomplete;"
                            + " the pipe was closed or the disk is full");
            return CommandLine.ExitCode.SOFTWARE;
        }
        return exitCode;
    }

    /** Returns a parser that has at least the command that the arguments name. */
    static CommandLine commandLine(Terminal terminal, Map<String, String> environment, String... args) {
        Tidemark root = new Tidemark(terminal, environment);
        CommandLine line = new CommandLine(root);
        // Building the model of every command would dominate the startup time.
        if (args.length > 0 && COMMANDS.contains(args[0]) && !args[0].equals(CompletionCommand.NAME)) {
            line.addSubcommand(args[0], narrow(command(args[0], terminal), args));
        } else {
            COMMANDS.forEach(name -> line.addSubcommand(name, command(name, terminal)));
        }
        Examples.addTo(line);
        OptionHeadings.addTo(line);
        CommandHeadings.addTo(line);
        line.setExpandAtFiles(false);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.registerConverter(Path.class, TextFiles::path);
        line.registerConverter(Acks.class, KafkaOptions::acks);
        line.setOut(new PrintWriter(Screen.unescaped(terminal.out()), true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8));
        Errors errors = new Errors(terminal, () -> root.debug || environment.containsKey("TIDEMARK_DEBUG"));
        line.setParameterExceptionHandler(errors);
        line.setExecutionExceptionHandler(errors);
        return line;
    }

    /** Replaces a group by one that has only the command that the second argument names, if there is such. */
    private static Object narrow(Object group, String... args) {
        for (Class<?> command : group.getClass().getAnnotation(Command.class).subcommands()) {
            if (args.length > 1 && command.getAnnotation(Command.class).name().equals(args[1])) {
                return CommandSpec.create().name(args[0]).addSubcommand(args[1], new CommandLine(command));
            }
        }
        return group;
    }

    /** A map of constructors would load the class of every command. */
    private static Object command(String name, Terminal terminal) {
        return switch (name) {
            case "broker" -> new BrokerCommand();
            case "topic" -> new TopicCommand();
            case "group" -> new GroupCommand();
            case "transaction" -> new TransactionCommand();
            case "cluster" -> new ClusterCommand();
            case "user" -> new UserCommand();
            case "backup" -> new BackupCommand();
            case "produce" -> new ProduceCommand();
            case "consume" -> new ConsumeCommand();
            case "dead-letters" -> new DeadLettersCommand();
            case "log" -> new LogCommand();
            case "remote" -> new RemoteCommand();
            case "coordination" -> new CoordinationCommand();
            case "metadata" -> new MetadataCommand();
            case "perf" -> new PerfCommand();
            case "demo" -> new DemoCommand(Tidemark.class);
            case "demo-host" -> new DemoHostCommand();
            case "drill" -> new DrillCommand(Tidemark.class);
            case "soak" -> new SoakCommand(MeasuredMain.class);
            case "simulate" -> new SimulateCommand(terminal);
            case CompletionCommand.NAME -> new CompletionCommand();
            case "zookeeper" -> new ZooKeeperCommand();
            default -> throw new IllegalArgumentException("unknown command: name=" + name);
        };
    }

    @Override
    public Terminal terminal() {
        return terminal;
    }

    @Override
    public Map<String, String> environment() {
        return environment;
    }

    @Override
    public void run() {
        if (spec != null) {
            throw new ParameterException(spec.commandLine(), "missing command");
        }
    }
}
