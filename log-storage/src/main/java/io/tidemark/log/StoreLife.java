package io.tidemark.log;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.store.StoreFeatures;
import java.nio.file.Path;
import java.util.Set;

/** Takes a data directory from one release to another. */
public final class StoreLife {
    private StoreLife() {}

    /**
     * Lets release 0.9 open a data directory that is not in use. It rewrites the {@linkplain LogFeature#POSITION_SLOTS
     * positions} that a crash has left, and changes nothing else. If it is interrupted, call it again. To go back
     * further, start and stop 0.9 on the directory, and then call its method.
     *
     * @param dir the data directory
     * @param release {@code 0.9}, also in the forms {@code 0.9.0} and {@code v0.9.0}
     * @return the features that the directory keeps
     * @throws IllegalArgumentException for any other release
     * @throws UnsupportedFormatException if a later release has added a feature to the directory
     * @throws StorageException if the directory is in use, missing, corrupt or cannot be written
     */
    public static Set<LogFeature> prepareDowngrade(Path dir, String release) {
        return StoreFeatures.prepareDowngrade(WindowsFileSystem.adapt(new SystemFileSystem()), dir, release);
    }
}
