package io.tidemark.tools.user;

import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.CommandFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code tidemark user} command group. */
@Command(name = "user", description = "Adds, removes and lists the users in a broker's credentials file.")
public final class UserCommand extends Subcommand {

    @Command(name = "add", description = "Adds a user or changes a password. Creates the file if necessary.")
    void add(
            @Parameters(paramLabel = "NAME", description = "The user name.") String user,
            @Mixin FileOption file,
            @Option(
                            names = "--password-file",
                            paramLabel = "FILE",
                            description =
                                    "A file with the password (default: ask on the terminal, or read standard input).")
                    @Nullable
                    Path passwordFile)
            throws IOException {
        char[] password = PasswordInput.read(terminal(), passwordFile);
        try {
            boolean isNew = ScramCredentialsFile.at(file.path).put(user, password);
            out().println((isNew ? "added user " : "changed the password of user ") + LogText.escape(user));
        } finally {
            Arrays.fill(password, '\0');
        }
    }

    @Command(name = "remove", description = "Removes a user. Connections that have already logged in stay open.")
    void remove(@Parameters(paramLabel = "NAME", description = "The user name.") String user, @Mixin FileOption file)
            throws IOException {
        if (!ScramCredentialsFile.at(file.path).remove(user)) {
            throw new CommandFailure(
                    "no such user: user=" + user + ", file=" + file.path + "; see 'tidemark user list'");
        }
        out().println("removed user " + LogText.escape(user));
    }

    @Command(name = "list", description = "Lists the user names.")
    void list(@Mixin FileOption file, @Option(names = "--json", description = "Print a JSON array.") boolean json)
            throws IOException {
        List<String> users = ScramCredentialsFile.at(file.path).users();
        if (json) {
            JsonText.print(out(), out -> out.writeArray(users.toArray(String[]::new), 0, users.size()));
        } else {
            users.stream().map(LogText::escape).forEach(out()::println);
        }
    }

    /** The option that all subcommands share. */
    static final class FileOption {
        @Option(
                names = "--file",
                required = true,
                paramLabel = "FILE",
                description = "The broker's sasl.credentials.file.")
        private Path path = Path.of("");
    }
}
