package io.tidemark.coordination.internal;

import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.EnsembleMember.State;
import io.tidemark.coordination.Key;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The members of an ensemble as they are stored and sent: a line {@code ID HOST:PORT STATE} for each.
 */
public final class EnsembleText {
    /** Where the leader of an embedded ensemble stores the members. No move or export copies it. */
    public static final Key KEY = Key.of("/ensemble_members");

    private static final Pattern LINE = Pattern.compile("(\\d{1,9}) ([\\w.:\\[\\]-]{1,300}) (\\w+)( .*)?");
    private static final int MEMBERS_MAX = 32;

    private EnsembleText() {}

    /** Returns the text of a list. */
    public static String encode(List<EnsembleMember> members) {
        return members.stream()
                .map(member -> member.id() + " " + member.address() + " " + member.state() + "\n")
                .collect(Collectors.joining());
    }

    /** Skips malformed lines and further fields, and reads a state of a later release as unknown. */
    public static List<EnsembleMember> decode(String text) {
        return text.lines()
                .map(LINE::matcher)
                .filter(Matcher::matches)
                .limit(MEMBERS_MAX)
                .map(line -> new EnsembleMember(Integer.parseInt(line.group(1)), line.group(2), state(line.group(3))))
                .toList();
    }

    private static State state(String name) {
        return Stream.of(State.values())
                .filter(state -> state.name().equals(name))
                .findAny()
                .orElse(State.UNKNOWN);
    }
}
