package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.text.LogText;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts principals as operators write them to the names that connections have. */
final class PrincipalNames {
    private static final Logger LOG = LoggerFactory.getLogger(PrincipalNames.class);
    private static final String KAFKA_PREFIX = "User:";
    private static final String COMMAND = "'openssl x509 -noout -subject -nameopt RFC2253'";
    private static final Pattern QUOTED = Pattern.compile("[\"'\u2018\u201C\u201E].*");
    private static final Pattern OPENSSL_SUBJECT = Pattern.compile("(?i)(/[\\w.]+\\s*=|subject\\s*=|subject:\\s).*");
    private static final Pattern NEVER_A_NAME = Pattern.compile("(/\\w+|subject)\\s*=.*");
    private static final Pattern HAS_ATTRIBUTE = Pattern.compile("(^|[,+]\\s*)(CN|OU?|C|L|ST|DC|UID)\\s*=");
    private static final Pattern ROOT_FIRST = Pattern.compile("(C|O|DC)=.*, CN=.*");
    private static final Pattern SUBJECT = Pattern.compile("([A-Z]+|[0-9.]+)=");
    private static final Pattern RDN = Pattern.compile("(?:\\\\.|\"[^\"]*+\"|[^\\\\,])++", Pattern.DOTALL);
    private static final Pattern ATTRIBUTE = Pattern.compile("(?:\\\\.|[^\\\\+])++", Pattern.DOTALL);
    /** The JDK would replace such a character with a question mark, which is another subject. */
    private static final Pattern NOT_IA5 =
            Pattern.compile("(?i)(^|[,+])\\s*(E|EMAIL|EMAILADDRESS|DC)\\s*=[^,+]*[^\\p{ASCII}]");
    /** The JDK drops a space before such escapes at the end of a value. */
    private static final Pattern UTF8_ESCAPES = Pattern.compile("(?i)\\\\\\\\|((?:\\\\[89a-f]\\p{XDigit})++)");
    /** An attribute without a keyword in RFC 2253: its OID, then the tag, length and content of its DER value. */
    private static final Pattern ENCODED =
            Pattern.compile("([0-9.]+)=#(\\p{XDigit}{2})(?:[0-7].|81..|82....)((?:\\p{XDigit}{2})*+)");
    /** UTF8String, NumericString, PrintableString, TeletexString, IA5String and BMPString. */
    private static final Map<String, Charset> STRING_TAGS = Map.of(
            "0c",
            UTF_8,
            "12",
            US_ASCII,
            "13",
            US_ASCII,
            "14",
            StandardCharsets.ISO_8859_1,
            "16",
            US_ASCII,
            "1e",
            UTF_16BE);

    /** The names that OpenSSL and Windows print and the JDK lacks. */
    private static final Map<String, String> KEYWORDS = """
            SN                      2.5.4.4
            TITLE                   2.5.4.12
            DESCRIPTION             2.5.4.13
            BUSINESSCATEGORY        2.5.4.15
            POSTALADDRESS           2.5.4.16
            POSTALCODE              2.5.4.17
            POSTOFFICEBOX           2.5.4.18
            TELEPHONENUMBER         2.5.4.20
            NAME                    2.5.4.41
            GN                      2.5.4.42
            G                       2.5.4.42
            GENERATIONQUALIFIER     2.5.4.44
            X500UNIQUEIDENTIFIER    2.5.4.45
            HOUSEIDENTIFIER         2.5.4.51
            DMDNAME                 2.5.4.54
            PSEUDONYM               2.5.4.65
            ROLE                    2.5.4.72
            ORGANIZATIONIDENTIFIER  2.5.4.97
            E                       1.2.840.113549.1.9.1
            UNSTRUCTUREDNAME        1.2.840.113549.1.9.2
            UNSTRUCTUREDADDRESS     1.2.840.113549.1.9.8
            MAIL                    0.9.2342.19200300.100.1.3
            JURISDICTIONL           1.3.6.1.4.1.311.60.2.1.1
            JURISDICTIONST          1.3.6.1.4.1.311.60.2.1.2
            JURISDICTIONC           1.3.6.1.4.1.311.60.2.1.3
            """.lines()
            .map(row -> row.split(" +", -1))
            .collect(Collectors.toUnmodifiableMap(row -> row[0], row -> row[1]));

    private PrincipalNames() {}

    /**
     * Reads an entry of a rules file, {@code super.users} or {@code broker.users}. Kafka's prefix is optional.
     *
     * <p>A subject is compared by its {@link #key}. An entry that is doubtful as a subject causes a warning, and
     * matches only the JDK's reading of it. An entry that the JDK cannot read also matches the user of that name.
     *
     * @throws IllegalArgumentException for a common way of writing a principal that would match no caller
     */
    static PrincipalEntry parse(String text) {
        String name = text.startsWith(KAFKA_PREFIX) ? text.substring(KAFKA_PREFIX.length()) : text;
        if (QUOTED.matcher(name).matches()) {
            throw invalid(
                    "a principal includes its quotes",
                    name,
                    "use straight double quotes in a rules file, and none in a property");
        }
        Optional<String> jdkSubject = jdkSubject(name);
        try {
            String normalized = normalize(name);
            boolean isAlsoUser = jdkSubject.isEmpty() && !normalized.equals(name);
            return new PrincipalEntry(key(normalized), normalized, isAlsoUser ? name : null);
        } catch (IllegalArgumentException doubtful) {
            if (NEVER_A_NAME.matcher(name).matches()) {
                throw doubtful;
            }
            String exact = jdkSubject.orElse(name);
            LOG.warn("{}. As written, it matches only this name: {}", doubtful.getMessage(), LogText.escape(exact));
            return new PrincipalEntry(null, exact, exact);
        }
    }

    /** Gives a subject such as {@code CN=a, O=b} its RFC 2253 form, and throws if the subject is doubtful. */
    private static String normalize(String name) {
        if (OPENSSL_SUBJECT.matcher(name).matches()) {
            throw invalid(
                    "a subject is in OpenSSL's format",
                    name,
                    "write it as CN=NAME,O=ORGANIZATION, which " + COMMAND + " prints after subject=");
        }
        String decoded = UTF8_ESCAPES.matcher(name).replaceAll(PrincipalNames::decodeEscapes);
        String subject;
        try {
            subject = new X500Principal(decoded, KEYWORDS).getName();
        } catch (IllegalArgumentException notASubject) {
            if (HAS_ATTRIBUTE.matcher(name).find()) {
                throw invalid(
                        "a subject is malformed or has an unknown attribute",
                        name,
                        "write it as " + COMMAND + " prints it, and an unknown attribute by its number (add ,oid)");
            }
            return name;
        }
        if (subject.contains("\uFFFD") || NOT_IA5.matcher(decoded).find()) {
            throw invalid("a subject has an invalid character", name, "write it as " + COMMAND + " prints it");
        }
        checkOrder(name);
        return subject;
    }

    private static String decodeEscapes(MatchResult found) {
        return found.group(1) == null
                ? "$0"
                : new String(HexFormat.of().withPrefix("\\").parseHex(found.group(1)), UTF_8);
    }

    /** By default OpenSSL prints the parts in reverse order. Accepting both orders would admit a second subject. */
    private static void checkOrder(String name) {
        List<String> parts = new ArrayList<>(split(RDN, name));
        if (parts.size() > 1 && parts.stream().allMatch(part -> part.matches(" ?[\\w.]+ = .*"))) {
            Collections.reverse(parts);
            String reversed = parts.stream()
                    .map(part -> part.strip().replaceFirst(" = ", "="))
                    .collect(Collectors.joining(","));
            throw invalid(
                    "a subject looks like OpenSSL's default format, which has the parts in reverse order",
                    name,
                    "if OpenSSL printed it, write " + LogText.escape(reversed)
                            + "; otherwise remove the spaces around =");
        }
        // OpenSSL 3.2 and later print no spaces around =, like keytool, which uses the order of RFC 2253.
        if (ROOT_FIRST.matcher(name).matches()) {
            LOG.warn(
                    "a subject may have its parts in reverse order: principal={}; write it as {} prints it",
                    LogText.escape(name),
                    COMMAND);
        }
    }

    /** Returns true if {@link #key} is certain to return the name itself. Does not allocate. */
    static boolean isOwnKey(String name) {
        return name.indexOf('=') < 0 || (name.indexOf('+') < 0 && !name.contains("=#"));
    }

    /**
     * Returns the text by which normalized names are compared. It ignores what RFC 5280 ignores and OpenSSL does not
     * print: the string type of a value, and the order within a multi-valued part.
     */
    static String key(String name) {
        if (isOwnKey(name)
                || !SUBJECT.matcher(name).lookingAt()
                || jdkSubject(name).isEmpty()) {
            return name;
        }
        return split(RDN, name).stream()
                .map(part -> split(ATTRIBUTE, part).stream()
                        .map(PrincipalNames::withoutStringType)
                        .sorted()
                        .collect(Collectors.joining("+")))
                .collect(Collectors.joining(","));
    }

    private static Optional<String> jdkSubject(String name) {
        try {
            return Optional.of(new X500Principal(name).getName());
        } catch (IllegalArgumentException userName) {
            return Optional.empty();
        }
    }

    private static String withoutStringType(String attribute) {
        Matcher encoded = ENCODED.matcher(attribute);
        Charset charset = encoded.matches() ? STRING_TAGS.get(encoded.group(2)) : null;
        if (charset == null) {
            return attribute;
        }
        try {
            String value = charset.newDecoder()
                    .decode(ByteBuffer.wrap(HexFormat.of().parseHex(encoded.group(3))))
                    .toString();
            // No subject or user name has an unescaped asterisk after "=#".
            return encoded.group(1) + "=#*" + HexFormat.of().formatHex(value.getBytes(UTF_8));
        } catch (CharacterCodingException malformed) {
            return attribute;
        }
    }

    private static List<String> split(Pattern item, String text) {
        return item.matcher(text).results().map(MatchResult::group).toList();
    }

    private static IllegalArgumentException invalid(String problem, String name, String remedy) {
        return new IllegalArgumentException(problem + ": principal=" + LogText.escape(name) + "; " + remedy);
    }
}
