package io.tidemark.tools;

import io.tidemark.tools.system.LocalFiles;
import io.tidemark.tools.system.ResourceUsage;
import java.nio.file.Path;
import java.util.Arrays;

/** Entry point of the soak's child JVMs: the command line, in a process that reports its resource usage. */
public final class MeasuredMain {
    private MeasuredMain() {}

    /** The first argument is the directory for {@link ResourceUsage} and any hosts file. The rest is the command. */
    public static void main(String[] args) {
        Path hosts = Path.of(args[0], "hosts");
        if (LocalFiles.isReadable(hosts)) {
            System.setProperty("jdk.net.hosts.file", hosts.toString());
        }
        ResourceUsage.serve(Path.of(args[0]));
        Tidemark.main(Arrays.copyOfRange(args, 1, args.length));
    }
}
