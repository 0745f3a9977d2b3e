package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class S3LocationTest {
    private static S3Location parse(String uri) {
        return S3Location.parse(URI.create(uri));
    }

    @ParameterizedTest
    @CsvSource({
        "s3://bucket, s3://bucket, '', false",
        "S3://bucket/?, s3://bucket, '', false",
        "s3://my_bucket.1/Orders/day=1/, s3://my_bucket.1/Orders/day=1, Orders/day=1/, false",
        "s3://abc/a?credentials=default&pathStyle=true&region=r, s3://abc/a?"
                + "region=r&pathStyle=true&credentials=default, a/, true",
        "s3://abc/a?endpoint=http%3A%2F%2Flocalhost%3A9000%2F, s3://abc/a?endpoint=http://localhost:9000, a/, true",
        "s3://abc?pathStyle=false&endpoint=https://[::1], s3://abc?endpoint=https://[::1]&pathStyle=false, '', false"
    })
    void shouldWriteALocationInOneForm(String given, String written, String prefix, boolean pathStyle) {
        final S3Location location = parse(given);

        assertEquals(written, location.toString());
        assertEquals(location, parse(written));
        assertEquals(prefix, location.prefix());
        assertEquals(pathStyle, location.usesPathStyle());
    }

    @ParameterizedTest
    @CsvSource({
        "secret://bucket/a, s3://BUCKET",
        "s3:secret, s3://BUCKET",
        "s3:///secret, s3://BUCKET",
        "s3://id:secret@bucket/a, user info",
        "s3://secret/secret@bucket/a, user info",
        "s3://bucket/a#secret, fragment",
        "s3://secret:9000/a, the bucket",
        "s3://SECRET/a, the bucket",
        "s3://ab/secret, the bucket",
        "s3://secret--x-s3/a, directory bucket",
        "s3://bucket//secret, the prefix",
        "s3://bucket/secret//, the prefix",
        "s3://bucket/secret/../a, the prefix",
        "s3://bucket/a&key=secret, the prefix",
        "s3://bucket/a%2Fsecret, the prefix",
        "s3://bucket/a?secretKey=secret, a parameter other than",
        "s3://bucket/a?secret, a parameter other than",
        "s3://bucket/a?region=r&, a parameter other than",
        "s3://bucket/a?region, region has no value",
        "s3://bucket/a?region=, region must be",
        "s3://bucket/a?region=secret/a, region must be",
        "s3://bucket/a?region=secret&region=secret, region is repeated",
        "s3://bucket/a?pathStyle=secret, pathStyle must be",
        "s3://bucket/a?credentials=id:secret, the only value of credentials",
        "s3://bucket/a?endpoint=http://id:secret@localhost, user info",
        "s3://bucket/a?endpoint=http://id:secret%40localhost, endpoint must be",
        "s3://bucket/a?endpoint=http://localhost%3Fkey=secret, endpoint must be",
        "s3://bucket/a?endpoint=http://localhost:secret, endpoint must be",
        "s3://bucket/a?endpoint=http://[secret, endpoint must be",
        "s3://bucket/a?endpoint=http://localhost:65536, endpoint must be",
        "s3://bucket/a?endpoint=secret:9000, endpoint must be"
    })
    void shouldRejectALocationWithoutRepeatingIt(String uri, String reason) {
        final Exception thrown = assertThrows(IllegalArgumentException.class, () -> parse(uri));

        assertTrue(thrown.getMessage().contains(reason), thrown::getMessage);
        assertFalse(thrown.getMessage().matches(".*(secret|SECRET(?!_ACCESS)).*"), thrown::getMessage);
        assertNull(thrown.getCause());
    }

    @Test
    void shouldLimitThePrefix() {
        final String longest = "s3://bucket/" + "a/".repeat(S3Location.PREFIX_LENGTH_MAX / 2 - 1) + "aa";

        assertEquals(longest, parse(longest).toString());
        assertThrows(IllegalArgumentException.class, () -> parse(longest + "a"));
    }
}
