package io.tidemark.metadata;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.regex.Pattern;

/** The release of this build, and the text that shows the release of another broker. Thread-safe. */
public final class Release {

    /** Shown for a broker that cannot be asked, or that states something other than a release number. */
    public static final String UNKNOWN = "unknown";

    /** DescribeBroker has no field for the release, so its reply has a counter named with this and the release. */
    public static final String COUNTER_PREFIX = "release.";

    private static final Pattern NUMBER = Pattern.compile("[0-9][0-9A-Za-z.+-]{0,63}");

    /** The Maven property {@code tidemark.release}, such as {@code 0.6.0} or {@code 0.6.0-dev}. */
    public static final String CURRENT = read();

    private Release() {}

    /**
     * Returns a text that is safe in pages, labels and terminals.
     *
     * @param stated what a broker has registered or replied
     */
    public static String shown(String stated) {
        return NUMBER.matcher(stated).matches() ? stated : UNKNOWN;
    }

    /** Reads a resource, because a jar that an application has merged has the application's manifest. */
    private static String read() {
        Properties properties = new Properties();
        try (InputStream in = Release.class.getResourceAsStream("release.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            // A broker works without knowing its release.
            return UNKNOWN;
        }
        return shown(properties.getProperty("release", UNKNOWN));
    }
}
