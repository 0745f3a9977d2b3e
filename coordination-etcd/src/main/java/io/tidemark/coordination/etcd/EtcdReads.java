package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.Status;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Executes reads. A local read is serializable, and is repeated as a linearizable one if the member lags behind a
 * revision that this client has seen. Confined to the loop.
 */
final class EtcdReads {
    private final EtcdContext context;
    private final EtcdRequests requests;

    EtcdReads(EtcdContext context, EtcdRequests requests) {
        this.context = context;
        this.requests = requests;
    }

    void get(EtcdCall<Optional<Entry>> call, Key key, ReadMode mode) {
        if (key.isRoot()) {
            call.settle(Optional.empty());
            return;
        }
        SubtreeReader.Selection one =
                new SubtreeReader.Selection(context.keys().only(key), entry -> true, KeyRange::justAfter);
        read(call, one, mode, listing -> call.settle(listing.entries().stream().findFirst()));
    }

    void list(EtcdCall<Listing> call, Key dir, ReadMode mode) {
        SubtreeReader.Selection children = new SubtreeReader.Selection(
                context.keys().below(dir),
                entry -> entry.key().parent().equals(dir),
                last -> context.keys().afterChild(dir, last));
        read(call, children, mode, call::settle);
    }

    private <T> void read(
            EtcdCall<T> call, SubtreeReader.Selection selection, ReadMode mode, Consumer<Listing> onRead) {
        new SubtreeReader(
                        context.keys(),
                        selection,
                        (request, onPage) -> page(call, request, onPage, () -> read(call, selection, mode, onRead)),
                        onRead)
                .read(mode == ReadMode.LOCAL);
    }

    private void page(EtcdCall<?> call, RangeRequest request, Consumer<RangeResponse> onPage, Runnable restart) {
        requests.send(call, KVGrpc.getRangeMethod(), request, new EtcdRequests.Receiver<>() {
            @Override
            public void onResponse(RangeResponse response, long sentNs) {
                long revision = response.getHeader().getRevision();
                if (call.isDone()) {
                    return;
                }
                if (revision < context.revisionSeen() && request.getSerializable()) {
                    RangeRequest fresh =
                            request.toBuilder().setSerializable(false).build();
                    page(call, fresh, onPage, restart);
                } else {
                    context.observeRevision(revision);
                    onPage.accept(response);
                }
            }

            @Override
            public boolean onRejected(Status status) {
                // The revision of the first page was compacted meanwhile.
                if (EtcdErrors.isCompacted(status) && request.getRevision() > 0 && !call.isDone()) {
                    restart.run();
                    return true;
                }
                return false;
            }
        });
    }
}
