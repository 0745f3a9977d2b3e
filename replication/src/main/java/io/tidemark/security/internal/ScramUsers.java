package io.tidemark.security.internal;

import static io.tidemark.security.internal.ScramHash.SHA_256;
import static io.tidemark.security.internal.ScramHash.SHA_512;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.security.Principal;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of a credentials file. Immutable. Errors never quote a line, which might hold a password by mistake.
 *
 * <p>A user's SHA-512 keys are on a line that release 0.2 reads as a comment. That release leaves the line in
 * place when it changes the password or removes the user, so the keys count only if they have the salt of the user's
 * SHA-256 keys.
 */
public final class ScramUsers {

    private static final String DECOY_PREFIX = "decoy-key=";
    private static final Pattern DECOY_LINE = Pattern.compile(DECOY_PREFIX + "([A-Za-z0-9+/]{43}=)");
    private static final String SHA_512_MARKER = "#sha512";
    private static final Pattern NAME = Pattern.compile("(?!#)[^\\p{C}\\p{Z}\\x{FFFD};*\"]{1,128}");
    private static final Pattern BLANKS = Pattern.compile("[ \\t]+");

    private final List<String> lines;
    private final Map<String, Entry> users = new HashMap<>();
    private final Map<String, ScramVerifier> sha512Verifiers = new HashMap<>();

    /** Derives the salts of unknown users. It is stored so that they are as stable as real ones, on all brokers. */
    private byte[] decoyKey = {};

    private record Entry(int index, ScramVerifier verifier) {}

    /** Parses the text of a file, or throws {@link IllegalArgumentException}. */
    public ScramUsers(Path file, String text) {
        lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            Matcher decoy = DECOY_LINE.matcher(line);
            if (decoy.matches()) {
                decoyKey = Base64.getDecoder().decode(decoy.group(1));
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                TypedText.check(line, "line " + (i + 1) + " of the credentials file " + file);
                addUser(file, i, BLANKS.split(line, -1));
            }
        }
        if (decoyKey.length == 0) {
            throw new IllegalArgumentException("the credentials file has no decoy-key line: file=" + file
                    + "; create the file with 'tidemark user add'");
        }
        lines.forEach(this::addSha512Keys);
    }

    private void addSha512Keys(String line) {
        String[] fields = BLANKS.split(line.strip(), -1);
        if (isSha512Line(fields)) {
            Entry entry = users.get(fields[1]);
            ScramVerifier verifier = ScramVerifier.decode(SHA_512, fields[2]);
            if (entry != null && verifier != null && Arrays.equals(verifier.salt(), entry.verifier.salt())) {
                sha512Verifiers.put(fields[1], verifier);
            }
        }
    }

    private static boolean isSha512Line(String[] fields) {
        return fields.length == 3 && fields[0].equals(SHA_512_MARKER);
    }

    private void addUser(Path file, int index, String[] fields) {
        String where = "file=" + file + ", line=" + (index + 1);
        ScramVerifier verifier = fields.length == 2 ? ScramVerifier.decode(SHA_256, fields[1]) : null;
        if (verifier == null || !isName(fields[0])) {
            throw new IllegalArgumentException("malformed line in the credentials file: " + where
                    + "; delete the line, and add the user with 'tidemark user add'");
        }
        Entry earlier = users.put(fields[0], new Entry(index, verifier));
        if (earlier != null) {
            throw new IllegalArgumentException("duplicate user in the credentials file: " + where + ", firstLine="
                    + (earlier.index + 1) + "; delete one of the lines");
        }
    }

    /** Returns the text of a new file without users. */
    public static String initialText() {
        return "# Tidemark users. Keep this file secret, and change it with 'tidemark user'.\n" + DECOY_PREFIX
                + Scram.base64(Scram.randomBytes(SHA_256.keyBytes())) + "\n";
    }

    private static boolean isName(String user) {
        return NAME.matcher(user).matches() && !new Principal(user).isAnonymous();
    }

    /** Throws {@link IllegalArgumentException} unless a user can have this name and password. */
    public static void check(String user, char[] password) {
        if (!isName(user)) {
            throw new IllegalArgumentException("invalid user name; allowed: 1 to 128 printable characters other than"
                    + " space, semicolon, * and \", not starting with #, and not " + Principal.ANONYMOUS);
        }
        if (password.length == 0 || !UTF_8.newEncoder().canEncode(CharBuffer.wrap(password))) {
            throw new IllegalArgumentException("the password is empty or not valid Unicode: user=" + user);
        }
    }

    public List<String> names() {
        return users.keySet().stream().sorted().toList();
    }

    /** Returns the file's text with the user added or replaced. Other lines are kept. */
    public String textWith(String user, char[] password) {
        check(user, password);
        byte[] salt = Scram.randomBytes(ScramVerifier.SALT_BYTES);
        return textReplacing(
                user,
                List.of(
                        user + " " + ScramVerifier.of(SHA_256, password, salt).encode(),
                        SHA_512_MARKER + " " + user + " "
                                + ScramVerifier.of(SHA_512, password, salt).encode()));
    }

    public String textWithout(String user) {
        return textReplacing(user, List.of());
    }

    private String textReplacing(String user, List<String> replacement) {
        Entry entry = users.get(user);
        List<String> changed = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String[] fields = BLANKS.split(lines.get(i).strip(), -1);
            if (entry != null && entry.index == i) {
                changed.addAll(replacement);
            } else if (!isSha512Line(fields) || !fields[1].equals(user)) {
                changed.add(lines.get(i));
            }
        }
        if (entry == null) {
            changed.addAll(replacement);
        }
        return String.join("\n", changed) + "\n";
    }

    /** Withholds an unknown name, because it may be a misplaced password. */
    String loggableName(String user) {
        return users.containsKey(user) ? user : "(unknown)";
    }

    /** Returns whether the user exists, but has no keys for this hash. */
    boolean lacksKeys(String user, ScramHash hash) {
        return hash == SHA_512 && users.containsKey(user) && !sha512Verifiers.containsKey(user);
    }

    /**
     * Returns a decoy if the user or its keys are missing. The decoy is always computed, so that all cases take the
     * same time. Every name has one salt for both hashes, or comparing two challenges would show that a user exists.
     */
    ScramVerifier verifier(String user, ScramHash hash) {
        byte[] decoySalt = Arrays.copyOf(SHA_256.hmac(decoyKey, user), ScramVerifier.SALT_BYTES);
        ScramVerifier sha256 =
                users.getOrDefault(user, new Entry(-1, ScramVerifier.decoy(SHA_256, decoySalt))).verifier;
        return hash == SHA_256 ? sha256 : sha512Verifiers.getOrDefault(user, ScramVerifier.decoy(hash, sha256.salt()));
    }
}
