package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.security.Principal;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The content of a credentials file. Immutable. Errors never quote a line, which might hold a password by mistake. */
public final class ScramUsers {

    private static final String DECOY_PREFIX = "decoy-key=";
    private static final Pattern DECOY_LINE = Pattern.compile(DECOY_PREFIX + ScramVerifier.BASE64_KEY);
    private static final Pattern NAME = Pattern.compile("(?!#)[^\\p{C}\\p{Z}\\x{FFFD};*\"]{1,128}");
    private static final Pattern BLANKS = Pattern.compile("[ \\t]+");

    private final List<String> lines;
    private final Map<String, Entry> users = new HashMap<>();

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
                addUser(file, i, BLANKS.split(line, -1));
            }
        }
        if (decoyKey.length == 0) {
            throw new IllegalArgumentException("the credentials file has no decoy-key line: file=" + file
                    + "; create the file with 'tidemark user add'");
        }
    }

    private void addUser(Path file, int index, String[] fields) {
        String where = "file=" + file + ", line=" + (index + 1);
        ScramVerifier verifier = fields.length == 2 ? ScramVerifier.decode(fields[1]) : null;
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
                + Scram.base64(Scram.randomBytes(Scram.KEY_BYTES)) + "\n";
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
        String line = user + " "
                + ScramVerifier.of(password, Scram.randomBytes(ScramVerifier.SALT_BYTES))
                        .encode();
        List<String> changed = new ArrayList<>(lines);
        Entry entry = users.get(user);
        if (entry == null) {
            changed.add(line);
        } else {
            changed.set(entry.index, line);
        }
        return String.join("\n", changed) + "\n";
    }

    public String textWithout(String user) {
        List<String> changed = new ArrayList<>(lines);
        Entry entry = users.get(user);
        if (entry != null) {
            changed.remove(entry.index);
        }
        return String.join("\n", changed) + "\n";
    }

    boolean contains(String user) {
        return users.containsKey(user);
    }

    /** Returns a decoy for an unknown user. The decoy is always computed, so that both cases take the same time. */
    ScramVerifier verifier(String user) {
        return users.getOrDefault(user, new Entry(-1, ScramVerifier.decoy(decoyKey, user))).verifier;
    }
}
