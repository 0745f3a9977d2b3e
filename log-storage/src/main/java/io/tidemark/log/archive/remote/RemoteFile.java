package io.tidemark.log.archive.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Standing;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.SmallNumber;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a log knows about its archive without the store. The sealed file is the manifest with a few more lines, so it
 * can replace a manifest that was lost.
 *
 * @param deletedBelow the application has deleted the records below this offset
 * @param manifest the last one that the store has confirmed, or an earlier one after a crash
 * @param home where the log was when it last owned the archive
 */
public record RemoteFile(String location, long deletedBelow, Manifest manifest, Home home, Standing standing) {
    /** Release 0.4 needs these lines at the end, and ignores those before them. */
    private static final Pattern OWN_LINES = Pattern.compile("\nlocation=([^\n]+)\ndeletedBelow=(\\d+)\n$");

    /** Release 0.5 has a host name before the path. Releases up to 0.6 drop the birth time. */
    private static final Pattern HOME =
            Pattern.compile("\nhome=(-?\\d+) (-?\\d+) (-?\\d+) \\S* (\\S*) (open|closed)\n(?:bornMs=(\\d+)\n)?");

    private static final Pattern STANDING = Pattern.compile("\nstanding=([0-9a-f]*) (\\d+) (\\d+) ([^\n]*)\n");

    /** Returns null if the file is missing or corrupt. */
    public static @Nullable RemoteFile read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.REMOTE.in(logDirectory));
        final Manifest manifest = text == null ? null : Manifest.parse(text);
        final Matcher own = OWN_LINES.matcher(text == null ? "" : text);
        return text != null && manifest != null && own.find()
                ? new RemoteFile(
                        own.group(1), SmallNumber.parse(own.group(2)), manifest, homeIn(text), standingIn(text))
                : null;
    }

    private static Home homeIn(String text) {
        final Matcher line = HOME.matcher(text);
        return line.find()
                ? new Home(
                        Long.parseLong(line.group(1)),
                        Long.parseLong(line.group(2)),
                        Long.parseLong(line.group(3)),
                        line.group(6) == null ? 0 : Long.parseLong(line.group(6)),
                        URLDecoder.decode(line.group(4), UTF_8),
                        line.group(5).equals("closed"))
                : Home.UNKNOWN;
    }

    private static Standing standingIn(String text) {
        final Matcher line = STANDING.matcher(text);
        return line.find()
                ? new Standing(
                        line.group(1), Long.parseLong(line.group(2)), line.group(4), Long.parseLong(line.group(3)))
                : Standing.OWNER;
    }

    public void write(FileSystem fileSystem, Path logDirectory) throws IOException {
        final StringBuilder text = new StringBuilder(manifest.encode());
        if (!home.equals(Home.UNKNOWN)) {
            text.append("home=" + home.directoryInode() + " " + home.fileInode() + " " + home.changedMs() + "  "
                    + URLEncoder.encode(home.path(), UTF_8).replace("%2F", "/")
                    + (home.isClosed() ? " closed\n" : " open\n")
                    + (home.bornMs() == 0 ? "" : "bornMs=" + home.bornMs() + "\n"));
        }
        if (!standing.equals(Standing.OWNER)) {
            text.append("standing=" + standing.token() + " " + standing.sharedEnd() + " " + standing.archivedEnd() + " "
                    + standing.fence() + "\n");
        }
        text.append("location=" + location + "\ndeletedBelow=" + deletedBelow + "\n");
        SmallFile.replaceSealed(fileSystem, LogFile.REMOTE.in(logDirectory), text.toString());
    }

    public RemoteFile with(Manifest other) {
        return new RemoteFile(location, deletedBelow, other, home, standing);
    }

    public RemoteFile with(Home otherHome, Standing otherStanding) {
        return new RemoteFile(location, deletedBelow, manifest, otherHome, otherStanding);
    }

    public RemoteFile at(String otherLocation) {
        return new RemoteFile(otherLocation, deletedBelow, manifest, home, standing);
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
