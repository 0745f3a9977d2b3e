package io.tidemark.tools.cli;

import io.tidemark.tools.system.Terminal;
import java.io.PrintStream;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command below {@code tidemark}. It uses the terminal of the root command. */
public abstract class Subcommand {
    @Spec
    private @Nullable CommandSpec spec;

    /** The command at the top of the hierarchy. */
    public interface Root {
        Terminal terminal();

        Map<String, String> environment();
    }

    protected final CommandSpec spec() {
        return Objects.requireNonNull(spec, "picocli did not inject CommandSpec");
    }

    protected final Terminal terminal() {
        return ((Root) spec().root().userObject()).terminal();
    }

    protected final Map<String, String> environment() {
        return ((Root) spec().root().userObject()).environment();
    }

    protected final PrintStream out() {
        return terminal().out();
    }

    protected final PrintStream err() {
        return terminal().err();
    }

    /** Returns an exception that ends the command with exit code 2 and a pointer to its help. */
    protected final ParameterException usageError(String message) {
        return new ParameterException(spec().commandLine(), message);
    }
}
