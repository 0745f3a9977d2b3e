package io.tidemark.security.internal;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.security.Authorizer;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The built-in authorizer, which applies the last valid contents of a rules file. Thread-safe. */
final class RulesFileAuthorizer implements Authorizer {
    private static final Logger LOG = LoggerFactory.getLogger(RulesFileAuthorizer.class);
    private static final int FILE_BYTES_MAX = 16 * 1024 * 1024;

    private final Path file;
    private volatile AccessRules rules;
    private String applied;
    private String lastRead;
    private @Nullable String lastWarning;

    /** Throws {@link IllegalArgumentException} if the file is unusable. */
    RulesFileAuthorizer(Path file) {
        this.file = file;
        this.applied = read(file);
        this.lastRead = applied;
        this.rules = parse(file, applied);
    }

    @Override
    public boolean allows(Principal principal, Right right, ResourceType type, String name) {
        return rules.allows(principal, right, type, name);
    }

    Path file() {
        return file;
    }

    List<AccessRule> rules() {
        return rules.list();
    }

    /** Applies contents that two calls in a row have seen, because a partly written file can be valid. Blocks. */
    synchronized void reload() {
        try {
            String text = read(file);
            boolean isStable = text.equals(lastRead);
            lastRead = text;
            if (isStable && !text.equals(applied)) {
                rules = parse(file, text);
                applied = text;
                LOG.info("reloaded the access rules: file={}", file);
            }
            lastWarning = null;
        } catch (IllegalArgumentException unusable) {
            String warning = String.valueOf(unusable.getMessage());
            if (!warning.equals(lastWarning)) {
                LOG.warn("keeping the previous access rules: {}", warning);
            }
            lastWarning = warning;
        }
    }

    private static String read(Path file) {
        try {
            return TypedText.decode(SystemSeam.readFile(file, FILE_BYTES_MAX));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read authorizer.rules.file: file=" + file + ", cause=" + e, e);
        }
    }

    private static AccessRules parse(Path file, String text) {
        try {
            return new AccessRules(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid authorizer.rules.file: file=" + file + ", " + e.getMessage(), e);
        }
    }
}
