package io.tidemark.broker.internal;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.EnsembleMember.State;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.internal.EnsembleText;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The members of the embedded ensemble that a broker uses: what the ensemble's leader has stored, unless the broker's
 * own member knows better. Thread-safe.
 */
public final class EnsembleView {
    private final Coordination coordination;
    private final BooleanSupplier isConnected;
    private volatile Supplier<List<EnsembleMember>> ownMember = List::of;
    private volatile List<EnsembleMember> stored = List.of();

    EnsembleView(Coordination coordination, BooleanSupplier isConnected) {
        this.coordination = coordination;
        this.isConnected = isConnected;
    }

    /** Opens the watch, which ends with the client. {@code own} is the view of this broker's member, or empty. */
    public void start(Supplier<List<EnsembleMember>> own) {
        ownMember = own;
        var unused = coordination.watch(EnsembleText.KEY, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                stored = state.entries().isEmpty()
                        ? List.of()
                        : EnsembleText.decode(state.entries().get(0).valueText());
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                for (Change change : changes) {
                    stored = change instanceof Change.Put put
                            ? EnsembleText.decode(put.entry().valueText())
                            : List.of();
                }
            }
        });
    }

    /** Returns an empty list if the store is not an embedded ensemble. */
    public List<EnsembleMember> members() {
        return combine(ownMember.get(), stored, isConnected.getAsBoolean());
    }

    static List<EnsembleMember> combine(List<EnsembleMember> own, List<EnsembleMember> stored, boolean isConnected) {
        if (own.isEmpty()) {
            return isConnected
                    ? stored
                    : stored.stream()
                            .map(member -> new EnsembleMember(member.id(), member.address(), State.UNKNOWN))
                            .toList();
        }
        // What an earlier leader has stored is outdated.
        if (!isConnected || leader(own) < 0 || leader(own) != leader(stored)) {
            return own;
        }
        return own.stream()
                .map(member -> member.state() != State.UNKNOWN
                        ? member
                        : stored.stream()
                                .filter(other -> other.id() == member.id())
                                .findAny()
                                .orElse(member))
                .toList();
    }

    private static int leader(List<EnsembleMember> members) {
        return members.stream()
                .filter(member -> member.state() == State.LEADER)
                .mapToInt(EnsembleMember::id)
                .findAny()
                .orElse(-1);
    }
}
