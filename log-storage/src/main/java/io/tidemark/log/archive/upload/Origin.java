package io.tidemark.log.archive.upload;

/** How the directory of a log relates to the one that last owned the archive. */
public enum Origin {
    /** The same files, or a copy that looks the same, such as a block-level snapshot. */
    ORIGINAL,
    /** A copy of a closed log whose original is gone. It becomes the owner if the archive has not changed since. */
    MOVED,
    /** Any other copy whose original cannot be seen from here. Only a {@link Reclaim} makes it the owner. */
    COPY,
    /** A copy whose original is still there. It never becomes the owner. */
    CLONE;

    /** Whether the directory may claim the archive when it opens. */
    public boolean mayClaim() {
        return this != COPY && this != CLONE;
    }
}
