package io.tidemark.tools.system;

import java.io.File;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds programs that are installed on this machine. Stateless. */
public final class Programs {
    private Programs() {}

    /** Searches the PATH for an executable. */
    public static Optional<Path> find(String name) {
        String file = Machine.isWindows() ? name + ".exe" : name;
        return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
                .splitAsStream(String.valueOf(System.getenv("PATH")))
                // On Windows an entry may be in quotes, or no valid path. File accepts that, unlike Path.
                .map(directory -> new File(Machine.isWindows() ? directory.replace("\"", "") : directory, file))
                .filter(program -> program.isFile() && program.canExecute())
                .map(File::toPath)
                .findFirst();
    }
}
