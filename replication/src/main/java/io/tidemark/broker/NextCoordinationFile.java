package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/** Reads the credentials and TLS settings for the store that a cluster moves to. */
final class NextCoordinationFile {
    /** The default name, in the data directory. */
    private static final String NAME = "coordination-next.properties";

    private static final String URI = "coordination";
    private static final String PREFIX = URI + ".";
    private static final int BYTES_MAX = 64 * 1024;

    private NextCoordinationFile() {}

    /**
     * Returns no credentials if there is no file.
     *
     * @throws IllegalArgumentException if the file is unusable, or is for another store
     */
    static CoordinationSecurity read(BrokerConfig config, String uri) {
        Path named = config.coordinationNextFile();
        Path file = named.toString().isEmpty() ? config.dataDirectory().resolve(NAME) : named;
        if (!new SystemFileSystem().exists(file)) {
            return CoordinationSecurity.none();
        }
        try {
            Properties properties = TypedProperties.parse(SystemSeam.readFile(file, BYTES_MAX), file);
            UriLogin login = UriLogin.of(properties.getProperty(URI, "").strip());
            if (!uri.equals(login.uri())) {
                throw new IllegalArgumentException("it needs the line " + URI + "=" + uri
                        + "; remove the file if that store needs no credentials");
            }
            Map<String, String> settings = new TreeMap<>();
            properties.stringPropertyNames().stream()
                    .filter(key -> key.startsWith(PREFIX) && !key.equals(BrokerSetting.COORDINATION_NEXT_FILE.key()))
                    .forEach(key -> settings.put(key.substring(PREFIX.length()), properties.getProperty(key)));
            properties.stringPropertyNames().stream()
                    .filter(CoordinationSecurity.SETTINGS::contains)
                    .findAny()
                    .ifPresent(key -> {
                        throw new IllegalArgumentException("write " + PREFIX + key + " instead of " + key);
                    });
            return login.addTo(CoordinationSecurity.from(settings));
        } catch (IOException | IllegalArgumentException unusable) {
            throw new IllegalArgumentException(
                    "the settings for the next store are unusable: file=" + file + ": " + unusable.getMessage());
        }
    }
}
