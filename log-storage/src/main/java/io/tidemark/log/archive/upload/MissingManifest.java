package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Advised;
import io.tidemark.log.layout.LogFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Describes an archive without a manifest that can be read, and the ways to continue. */
public final class MissingManifest {
    private static final String LOCAL_FILE = "the file " + LogFile.REMOTE.text() + " beside the log's segments";

    /** Marks the errors of this class. */
    public interface Failure extends Advised {}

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
        return new Missing("the archive has no manifest: location=" + store.location());
    }

    /** For a reader that has never seen the manifest, and so may have a wrong location. */
    public static RemoteStoreException noArchive(String location) {
        return new NoArchive("the location has no archive: location=" + location + ", missingKey=" + Manifest.KEY);
    }

    static CorruptLogException corrupt(String source) {
        return new Corrupt("the manifest of the archive is corrupt: " + source);
    }

    private static final class Missing extends FileNotFoundException implements Failure {
        private static final long serialVersionUID = 1L;

        private final String problem;

        Missing(String problem) {
            super(problem + "; check that the store is mounted; if only the object 'manifest' is lost, replace it with "
                    + LOCAL_FILE + "; if the whole archive is lost, keep the records on the disk with 'tidemark remote"
                    + " detach --discard' or ArchiveAdmin.discard().detach(), and open the log with an empty location;"
                    + " if the log's directory is lost too, nothing can be restored, so choose an empty location");
            this.problem = problem;
        }

        @Override
        public String problem() {
            return problem;
        }
    }

    private static final class NoArchive extends RemoteStoreException implements Failure {
        private static final long serialVersionUID = 1L;

        private final String problem;

        NoArchive(String problem) {
            super(
                    problem
                            + "; check the location, and that the store is mounted;"
                            + " a lost manifest can be replaced with "
                            + LOCAL_FILE,
                    null);
            this.problem = problem;
        }

        @Override
        public String problem() {
            return problem;
        }
    }

    private static final class Corrupt extends CorruptLogException implements Failure {
        private static final long serialVersionUID = 1L;

        private final String problem;

        Corrupt(String problem) {
            super(problem + "; replace it with " + LOCAL_FILE);
            this.problem = problem;
        }

        @Override
        public String problem() {
            return problem;
        }
    }
}
