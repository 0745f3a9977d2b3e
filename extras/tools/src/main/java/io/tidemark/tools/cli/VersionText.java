package io.tidemark.tools.cli;

import io.tidemark.metadata.Release;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.stream.Stream;
import picocli.CommandLine.IVersionProvider;

/** Provides the {@code --version} text from resources that the build fills in. */
public final class VersionText implements IVersionProvider {
    private static final int COMMIT_DIGITS = 8;

    public VersionText() {}

    @Override
    public String[] getVersion() throws IOException {
        return new String[] {
            "tidemark " + Release.CURRENT,
            "java " + System.getProperty("java.version"),
            "commit " + commit(System.getProperty("tidemark.commit", ""), commitOfBuild())
        };
    }

    /** The launcher's commit is more recent than the build's. Either is a placeholder if Git could not supply it. */
    static String commit(String ofLauncher, String ofBuild) {
        return Stream.of(ofLauncher, ofBuild)
                .filter(commit -> commit.matches("\\p{XDigit}+"))
                .map(commit -> commit.substring(0, Math.min(COMMIT_DIGITS, commit.length())))
                .findFirst()
                .orElse("unknown");
    }

    private static String commitOfBuild() throws IOException {
        Properties properties = new Properties();
        try (InputStream in = VersionText.class.getResourceAsStream("/io/tidemark/tools/commit.properties")) {
            if (in != null) {
                properties.load(in);
            }
        }
        return properties.getProperty("commit", "");
    }
}
