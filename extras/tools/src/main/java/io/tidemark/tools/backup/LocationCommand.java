package io.tidemark.tools.backup;

import io.tidemark.backup.Backup;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.Subcommand;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command whose parameter is the location of a backup. */
abstract class LocationCommand extends Subcommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "LOCATION",
            description = "The backup: an existing directory, or a URI such as s3://bucket/prefix. The store's "
                    + "credentials come from the environment.")
    private String location = "";

    @Option(names = "--json", description = "Print JSON objects, one per line.")
    private boolean json;

    final boolean isJson() {
        return json;
    }

    /** Returns the location, or throws a usage error if it is malformed. */
    final String location() {
        var unused = checked(() -> Backup.builder(location));
        return location;
    }

    /** Turns a builder's rejection of a value into a usage error. */
    final <T> T checked(Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException invalid) {
            throw usageError(String.valueOf(invalid.getMessage()));
        }
    }

    /** Prints a result in the form that the user has chosen, and flushes it. */
    final void print(JsonText.Body asJson, Consumer<Rows> asText) {
        if (json) {
            JsonText.print(out(), asJson);
        } else {
            asText.accept(new Rows(out()));
        }
        out().flush();
    }
}
