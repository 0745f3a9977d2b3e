package io.tidemark.security.internal;

import io.tidemark.coordination.Secret;
import java.io.IOException;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Parses Kafka's {@code sasl.jaas.config} for the SCRAM login module. Errors never quote the value. */
public record JaasConfig(String username, Secret password) {

    private static final String MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";
    private static final Set<String> FLAGS = Set.of("required", "requisite", "sufficient", "optional");

    /** Returns the login, or throws {@link IllegalArgumentException}. */
    public static JaasConfig parse(String text, Function<String, Secret> secrets) {
        StreamTokenizer tokens = new StreamTokenizer(new StringReader(text));
        tokens.resetSyntax();
        tokens.whitespaceChars(0, ' ');
        tokens.wordChars('!', 0xff);
        tokens.ordinaryChar('=');
        tokens.ordinaryChar(';');
        tokens.quoteChar('"');
        tokens.quoteChar('\'');
        try {
            require(word(tokens).equals(MODULE), "unsupported login module");
            require(FLAGS.contains(word(tokens).toLowerCase(Locale.ROOT)), "the control flag is missing");
            Map<String, String> options = options(tokens);
            require(options.keySet().equals(Set.of("username", "password")), "missing or unsupported options");
            return new JaasConfig(
                    options.getOrDefault("username", ""), secrets.apply(options.getOrDefault("password", "")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<String, String> options(StreamTokenizer tokens) throws IOException {
        Map<String, String> options = new HashMap<>();
        while (tokens.nextToken() == StreamTokenizer.TT_WORD) {
            String name = tokens.sval;
            require(tokens.nextToken() == '=', "an option has no value");
            require(options.put(name, word(tokens)) == null, "an option is repeated");
        }
        require(
                tokens.ttype == ';' && tokens.nextToken() == StreamTokenizer.TT_EOF,
                "it must be one entry that ends with a semicolon");
        return options;
    }

    private static String word(StreamTokenizer tokens) throws IOException {
        tokens.nextToken();
        require(tokens.sval != null, "a word is missing");
        return tokens.sval;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException("is invalid, " + problem + "; expected: " + MODULE
                    + " required username=\"NAME\" password=\"TEXT\";");
        }
    }
}
