package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.EnsembleMember.State;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The members of an embedded ZooKeeper in {@code cluster describe}.
 *
 * @param members empty with any other coordination service
 */
record EnsembleReport(List<EnsembleMember> members) {
    private static final String ROW = "%6s  %-24s %s%n";

    /** Takes the view of the broker that runs the leader. Without one, a member's own broker knows its state best. */
    static EnsembleReport of(Map<Integer, List<EnsembleMember>> views) {
        for (Map.Entry<Integer, List<EnsembleMember>> view : views.entrySet()) {
            if (view.getValue().stream()
                    .anyMatch(member -> member.id() == view.getKey() && member.state() == State.LEADER)) {
                return new EnsembleReport(view.getValue());
            }
        }
        List<EnsembleMember> best = views.values().stream()
                .max(Comparator.<List<EnsembleMember>>comparingLong(EnsembleReport::known)
                        .thenComparingInt(List::size))
                .orElse(List.of());
        return new EnsembleReport(best.stream()
                .map(member -> views.getOrDefault(member.id(), List.of()).stream()
                        .filter(own -> own.id() == member.id() && own.state() != State.UNKNOWN)
                        .findAny()
                        .orElse(member))
                .toList());
    }

    private static long known(List<EnsembleMember> view) {
        return view.stream().filter(member -> member.state() != State.UNKNOWN).count();
    }

    void table(PrintStream out) {
        if (!members.isEmpty()) {
            out.printf(ROW, "member", "embedded ZooKeeper", "state");
            members.forEach(member -> out.printf(ROW, member.id(), member.address(), state(member)));
        }
    }

    void write(JsonGenerator json) throws IOException {
        json.writeArrayFieldStart("ensembleMembers");
        for (EnsembleMember member : members) {
            json.writeStartObject();
            json.writeNumberField("id", member.id());
            json.writeStringField("address", member.address());
            json.writeStringField("state", state(member));
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static String state(EnsembleMember member) {
        return member.state().name().toLowerCase(Locale.ROOT);
    }
}
