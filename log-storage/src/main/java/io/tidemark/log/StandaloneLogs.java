package io.tidemark.log;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.StoreSalvage;
import java.nio.file.Path;
import java.util.Objects;

/** Opens a log that is alone in its directory, with a store that is closed with it. */
final class StandaloneLogs {
    private StandaloneLogs() {}

    static Log open(LogRuntime runtime, Path dir, LogConfig config, LogStoreConfig storeConfig, boolean isShared) {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(storeConfig, "storeConfig");
        DirectoryLayout.requireStandalone(new SystemFileSystem(), dir, DirectoryLayout.STANDALONE);
        if (config.onCorruption() == OnCorruption.SALVAGE) {
            StoreSalvage.prepare(new SystemFileSystem(), dir);
        }
        return open(runtime.openStore(dir, storeConfig), config, isShared);
    }

    static Log open(LogStore store, LogConfig config, boolean isShared) {
        try {
            final Log log = RemoteLog.restoreAndOpen(
                    store,
                    DirectoryLayout.STANDALONE,
                    config,
                    () -> store.openStandalone(DirectoryLayout.STANDALONE, config, isShared));
            log.ownStore();
            return log;
        } catch (final RuntimeException | Error e) {
            try {
                store.close();
            } catch (final StorageException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }
}
