package io.tidemark.tools.cli;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.text.ConfigKeys;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The security options of a command that connects only to the coordination service, with {@code --command-config}. */
public final class ServiceOptions extends SecurityOptions {
    private static final String PREFIX = "coordination.";

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "A client's or broker's properties file. Its coordination.* keys give TLS and the login.")
    private @Nullable Path commandConfig;

    public ServiceOptions() {}

    @Override
    public Map<String, String> settings() {
        return withFile(super.settings(), commandConfig, Objects.requireNonNull(command));
    }

    /** Reads the file, and returns its {@link CoordinationSecurity#SETTINGS}, overridden by the options. */
    public static Map<String, String> withFile(Map<String, String> options, @Nullable Path file, CommandSpec command) {
        Map<String, String> keys = ConfigKeys.read(TextFiles.properties(file, "--command-config"));
        Map<String, String> settings = new LinkedHashMap<>();
        keys.forEach((key, value) -> {
            // Misspelled keys are included, so that CoordinationSecurity rejects them.
            if (key.startsWith(PREFIX) && !key.equals("coordination.next.file")) {
                settings.put(key.substring(PREFIX.length()), value);
            }
        });
        settings.putAll(options);
        if (settings.isEmpty()) {
            Subcommand.Root root = (Subcommand.Root) command.root().userObject();
            new UnusedSecurity(root.terminal().err()).checkWithoutBrokers(keys);
        }
        return settings;
    }
}
