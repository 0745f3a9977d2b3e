package io.tidemark.remote.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A valid {@code s3://} URI. An error repeats no part of an invalid one, because a secret can be anywhere in it.
 *
 * @param prefix empty, or ends with {@code /}
 * @param usesSdkChain whether the SDK's default chains may look for credentials and a region
 * @param sse the server-side encryption that each write asks for
 */
record S3Location(
        String bucket,
        String prefix,
        @Nullable URI endpoint,
        @Nullable String region,
        @Nullable Boolean pathStyle,
        boolean usesSdkChain,
        @Nullable String sse,
        @Nullable String sseKmsKeyId) {
    /** S3 allows keys of 1,024 bytes. */
    static final int PREFIX_LENGTH_MAX = 512;

    private static final int ENDPOINT_LENGTH_MAX = 512;
    private static final int PORT_MAX = 65_535;
    private static final List<String> PARAMETERS =
            List.of("endpoint", "region", "pathStyle", "credentials", "sse", "sseKmsKeyId");
    private static final Pattern BUCKET = Pattern.compile("[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]");
    private static final Pattern PREFIX = Pattern.compile("((?!\\.\\.?/)[\\w.=-]+/)*");
    private static final Pattern ENDPOINT = Pattern.compile("https?://[\\w.:\\[\\]-]+(/[\\w.~-]+)*/?");
    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9][A-Za-z0-9-]{0,62}");
    private static final Pattern KMS_KEY_ID = Pattern.compile("[\\w:/.-]{1,512}");
    private static final String WHERE_CREDENTIALS_GO =
            "credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in the AWS profile file";

    static S3Location parse(URI uri) {
        check(
                "s3".equalsIgnoreCase(uri.getScheme()) && uri.getRawAuthority() != null,
                "it must begin with s3://BUCKET");
        check(!uri.toString().contains("@"), "it must not have user info; " + WHERE_CREDENTIALS_GO);
        check(uri.getRawFragment() == null, "it must not have a fragment");
        final String bucket = uri.getRawAuthority();
        check(
                BUCKET.matcher(bucket).matches(),
                "the bucket must have 3 to 63 lower-case letters, digits, '.', '_' or '-'; a server goes in endpoint");
        check(!bucket.endsWith("--x-s3"), "a directory bucket lists keys in no order; use a general purpose bucket");
        final String path = uri.getRawPath();
        final String prefix = (path.endsWith("/") ? path : path + "/").substring(1);
        check(
                prefix.length() <= PREFIX_LENGTH_MAX + 1
                        && PREFIX.matcher(prefix).matches(),
                "the prefix must be a path of up to " + PREFIX_LENGTH_MAX
                        + " letters, digits, '.', '_', '=' or '-', without empty, '.' or '..' parts");
        final Map<String, String> parameters = parametersOf(uri.getRawQuery());
        final String region = parameters.get("region");
        check(region == null || REGION.matcher(region).matches(), "region must be a name such as eu-west-1");
        final String pathStyle = parameters.get("pathStyle");
        check(pathStyle == null || pathStyle.matches("true|false"), "pathStyle must be true or false");
        final String credentials = parameters.get("credentials");
        check(
                credentials == null || credentials.equals("default"),
                "the only value of credentials is default; " + WHERE_CREDENTIALS_GO);
        final String sse = parameters.get("sse");
        final String keyId = parameters.get("sseKmsKeyId");
        checkEncryption(sse, keyId);
        return new S3Location(
                bucket,
                prefix,
                endpointOf(parameters.get("endpoint")),
                region,
                pathStyle == null ? null : Boolean.valueOf(pathStyle),
                credentials != null,
                sse,
                keyId);
    }

    private static void checkEncryption(@Nullable String sse, @Nullable String keyId) {
        check(sse == null || sse.matches("AES256|aws:kms(:dsse)?"), "sse must be AES256, aws:kms or aws:kms:dsse");
        if (keyId != null) {
            check(sse != null && !sse.equals("AES256"), "sseKmsKeyId needs sse=aws:kms");
            check(KMS_KEY_ID.matcher(keyId).matches(), "sseKmsKeyId must be the ARN, the id or the alias of a KMS key");
        }
    }

    private static Map<String, String> parametersOf(@Nullable String query) {
        final Map<String, String> parameters = new HashMap<>();
        if (query != null && !query.isEmpty()) {
            for (final String parameter : query.split("&", -1)) {
                final String[] parts = parameter.split("=", 2);
                check(
                        PARAMETERS.contains(parts[0]),
                        "it has a parameter other than " + String.join(", ", PARAMETERS) + "; " + WHERE_CREDENTIALS_GO);
                check(parts.length == 2, parts[0] + " has no value");
                check(parameters.put(parts[0], URLDecoder.decode(parts[1], UTF_8)) == null, parts[0] + " is repeated");
            }
        }
        return parameters;
    }

    private static @Nullable URI endpointOf(@Nullable String text) {
        if (text == null) {
            return null;
        }
        final String rule = "endpoint must be a URL such as https://host:9000, without user info or a query";
        check(text.length() <= ENDPOINT_LENGTH_MAX && ENDPOINT.matcher(text).matches(), rule);
        try {
            final URI endpoint = new URI(text.endsWith("/") ? text.substring(0, text.length() - 1) : text);
            check(endpoint.getHost() != null && endpoint.getPort() != 0 && endpoint.getPort() <= PORT_MAX, rule);
            return endpoint;
        } catch (final URISyntaxException repeatsTheText) {
            throw invalid(rule);
        }
    }

    private static void check(boolean holds, String rule) {
        if (!holds) {
            throw invalid(rule);
        }
    }

    private static IllegalArgumentException invalid(String rule) {
        return new IllegalArgumentException("invalid S3 location: " + rule);
    }

    /** Returns this location, with these values for the parameters that it lacks. */
    S3Location orElse(@Nullable URI otherEndpoint, @Nullable String otherRegion) {
        return new S3Location(
                bucket,
                prefix,
                endpoint != null || otherEndpoint == null ? endpoint : endpointOf(otherEndpoint.toString()),
                region != null ? region : otherRegion,
                pathStyle,
                usesSdkChain,
                sse,
                sseKmsKeyId);
    }

    /** Few servers other than Amazon's have a host name for each bucket. */
    boolean usesPathStyle() {
        return Objects.requireNonNullElse(pathStyle, endpoint != null);
    }

    /** Returns the URI, with its parameters in a fixed order. */
    @Override
    public String toString() {
        final StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        if (endpoint != null) {
            query.add("endpoint=" + endpoint);
        }
        if (region != null) {
            query.add("region=" + region);
        }
        if (pathStyle != null) {
            query.add("pathStyle=" + pathStyle);
        }
        if (usesSdkChain) {
            query.add("credentials=default");
        }
        if (sse != null) {
            query.add("sse=" + sse);
        }
        if (sseKmsKeyId != null) {
            query.add("sseKmsKeyId=" + sseKmsKeyId);
        }
        final String path = bucket + "/" + prefix;
        return "s3://" + path.substring(0, path.length() - 1) + query;
    }
}
