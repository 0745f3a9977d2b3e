package io.tidemark.conductor.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.conductor.session.StoreBinding.Header;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One incarnation's session in the target of a live move, and its requests there.
 *
 * @param self the registration in the source
 */
record MoveAttempt(String operation, Registration self, Store source, Store target, Session session) {
    /** The opened target, and this incarnation's registration in it, unless that is gone. */
    record Arrival(StoreBinding binding, Optional<Registration> self) {}

    /** Opens a client and a session. Leaves nothing open if it fails. */
    static CompletionStage<MoveAttempt> connect(StoreSwitch stores, MoveRecord move, Registration self) {
        Store source = stores.current();
        return stores.open(move.target())
                .thenCompose(target -> target.get(MetadataKeys.CLUSTER_ID)
                        .thenCompose(
                                id -> target.client().openSession(self.session().ttl()))
                        .thenApply(session -> new MoveAttempt(move.operation(), self, source, target, session))
                        .whenComplete((attempt, failure) -> {
                            if (failure != null) {
                                stores.release(target);
                            }
                        }));
    }

    SpanningSession spanning() {
        return (SpanningSession) self.session();
    }

    /** Creates an identical registration in the target. The lease depends on its session from before the request. */
    CompletionStage<?> register() {
        spanning().join(session);
        return target.get(MetadataKeys.CLUSTER_ID).thenCompose(id -> {
            if (StoreMarker.of(id)
                    .filter(marker -> marker.operation().equals(operation))
                    .isEmpty()) {
                throw new ConnectionLostException("from this broker, the URI leads to another store than the one that"
                        + " the command has reserved");
            }
            return target.commit(Txn.builder()
                    .check(MetadataKeys.CLUSTER_ID, id.orElseThrow().version())
                    .createEphemeral(MetadataKeys.brokerId(broker()), MetadataJson.encode(self.broker()), session)
                    .build());
        });
    }

    /** Adds this broker to the record of a dry run. */
    CompletableFuture<Boolean> reportChecked() {
        return source.get(StoreKeys.MOVE).thenCompose(found -> {
            Entry entry = found.orElseThrow();
            MoveRecord move = MoveRecord.decode(entry);
            if (!move.operation().equals(operation) || move.phase() != MoveRecord.Phase.CHECKING) {
                return completedFuture(false);
            }
            return source.tryCommit(Txn.builder()
                            .update(entry.key(), move.checkedBy(broker()).encode(), entry.version()))
                    .thenCompose(result -> result.isCommitted() ? completedFuture(true) : reportChecked());
        });
    }

    /** Yields empty while the target is marked. An open target proves the commit, also if the source has failed. */
    CompletableFuture<Optional<Arrival>> arrive() {
        return Header.read(target).thenCompose(header -> {
            if (!header.isOpenFor(self.clusterId())) {
                return completedFuture(Optional.empty());
            }
            StoreBinding binding = new StoreBinding(target, header);
            return target.get(MetadataKeys.brokerId(broker()))
                    .thenCombine(target.get(MetadataKeys.brokerIncarnation(broker())), (key, counter) -> {
                        Optional<Registration> renewed = key.filter(own -> own.isOwnedBy(session))
                                .flatMap(own -> counter.map(count -> new Registration(
                                        self.clusterId(),
                                        self.broker(),
                                        binding.raise(own.version()),
                                        binding.raise(count.version()),
                                        self.session())));
                        return Optional.of(new Arrival(binding, renewed));
                    });
        });
    }

    private int broker() {
        return self.broker().broker();
    }
}
