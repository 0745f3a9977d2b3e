package io.tidemark.log.remote;

import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.SmallNumber;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.upload.Manifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a log knows about its archive without the store. The sealed file is the manifest with two more lines, so it can
 * replace a manifest that was lost.
 *
 * @param deletedBelow the application has deleted the records below this offset
 * @param manifest the last one that the store has confirmed, or an earlier one after a crash
 */
public record RemoteFile(String location, long deletedBelow, Manifest manifest) {
    private static final Pattern OWN_LINES = Pattern.compile("\nlocation=([^\n]+)\ndeletedBelow=(\\d+)\n$");

    /** Returns null if the file is missing or corrupt. */
    public static @Nullable RemoteFile read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.REMOTE.in(logDirectory));
        final Manifest manifest = text == null ? null : Manifest.parse(text);
        final Matcher own = OWN_LINES.matcher(text == null ? "" : text);
        return manifest != null && own.find()
                ? new RemoteFile(own.group(1), SmallNumber.parse(own.group(2)), manifest)
                : null;
    }

    public void write(FileSystem fileSystem, Path logDirectory) throws IOException {
        SmallFile.replaceSealed(
                fileSystem,
                LogFile.REMOTE.in(logDirectory),
                manifest.encode() + "location=" + location + "\ndeletedBelow=" + deletedBelow + "\n");
    }

    /** Returns the settings with which to reach the archive, through the application's store if that is the one. */
    public RemoteConfig config(@Nullable ObjectStore store) {
        final LogConfig.Builder builder =
                store == null ? LogConfig.builder() : LogConfig.builder().remote(store);
        return SettingsFile.apply(manifest.settings(), builder)
                .remote(location)
                .build()
                .remote();
    }

    /** Returns the first offset that may be read from the archive. */
    public long startOffset() {
        return Math.max(deletedBelow, manifest.startOffset());
    }
}
