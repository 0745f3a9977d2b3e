package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.layout.LogFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Describes an archive without a manifest, and the ways to continue. */
public final class MissingManifest {
    static final String LOCAL_FILE = "the file " + LogFile.REMOTE.text() + " beside the log's segments";

    private MissingManifest() {}

    /** Returns the result of a read, which must have found the manifest. */
    static <T> T require(ObjectStore store, @Nullable T found) throws IOException {
        if (found == null) {
            throw error(store);
        }
        return found;
    }

    /** Not final: the disk of the store may be unmounted, or the manifest may be put back. */
    public static IOException error(ObjectStore store) {
        return new FileNotFoundException("the archive has no manifest: location=" + store.location()
                + "; check that the store is mounted; if only the object 'manifest' is lost, replace it with "
                + LOCAL_FILE + "; if the whole archive is lost, keep the records on the disk with 'tidemark remote"
                + " detach --discard' or ArchiveAdmin.discard().detach(), and open the log with an empty location;"
                + " if the log's directory is lost too, nothing can be restored, so choose an empty location");
    }
}
