package io.tidemark.broker;

import static io.tidemark.metadata.ShellWords.shellWord;

import io.tidemark.coordination.internal.support.LocalUri;
import io.tidemark.log.LogStore;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Resolves the coordination URI {@code local:} to a durable store inside the broker's data directory. */
final class LocalMetadata {
    /** Cannot be the directory of a partition, whose name ends with a number. */
    static final String DIRECTORY = "coordination";

    private static final String JOURNAL = "coordination.journal";

    private LocalMetadata() {}

    /**
     * Returns the URI that the broker opens; any URI but {@code local:} is returned unchanged. Writes nothing.
     *
     * @throws BrokerStartException if the data directory belongs to a cluster whose metadata it does not hold
     */
    static String resolve(BrokerConfig config, LogStore store) {
        if (!config.coordination().equals("local:")) {
            return config.coordination();
        }
        Path directory = realPath(config.dataDirectory()).resolve(DIRECTORY);
        String uri = LocalUri.of(directory);
        Optional<String> clusterId = store.replicas().life().identity().clusterId();
        if (clusterId.isPresent() && !new SystemFileSystem().exists(directory.resolve(JOURNAL))) {
            throw new BrokerStartException("data directory belongs to a cluster whose metadata it does not hold:"
                    + " dataDirectory=" + config.dataDirectory() + ", clusterId=" + clusterId.get() + ", missing="
                    + DIRECTORY + "/" + JOURNAL + "; its logs are unchanged. Set coordination to the URI it was used"
                    + " with. If the metadata is lost, or was in memory (local: in earlier versions), run:"
                    + " tidemark metadata rebuild --to " + shellWord(uri) + " "
                    + shellWord(realPath(config.dataDirectory()).toString()));
        }
        return uri;
    }

    /** Returns whether the data directory has such a store, which may have been moved since. */
    static boolean exists(BrokerConfig config) {
        return new SystemFileSystem()
                .exists(config.dataDirectory().resolve(DIRECTORY).resolve(JOURNAL));
    }

    /** The store normalizes its path, which would change the meaning of ".." after a symbolic link. */
    private static Path realPath(Path dataDirectory) {
        try {
            return dataDirectory.toRealPath();
        } catch (IOException failed) {
            throw new BrokerStartException(
                    "data directory cannot be resolved: dataDirectory=" + dataDirectory + ": " + failed, failed);
        }
    }
}
