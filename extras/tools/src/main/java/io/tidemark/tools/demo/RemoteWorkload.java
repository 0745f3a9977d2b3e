package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The default workload: one producer in the demo's process, connected over TCP. */
final class RemoteWorkload implements Workload {
    private final Sender sender;
    private final int total;
    private @Nullable Producer shared;
    private int next;

    RemoteWorkload(DemoInput input, SendLedger ledger, ProgressPrinter printer) {
        this.total = ledger.total();
        this.sender = new Sender(DemoRun.TOPIC, input, ledger, total, printer);
    }

    @Override
    public void sendUpTo(Client client, int limit) {
        sender.send(producer(client), next, limit, () -> false);
        next = Math.max(next, limit);
    }

    private Producer producer(Client client) {
        if (shared == null) {
            shared = client.producer();
        }
        return shared;
    }

    @Override
    public void sendAll(Client client, Supplier<Optional<Kill>> planKill, Supplier<String> diagnostics) {
        try (Producer producer = producer(client)) {
            sendUpTo(client, total / 2);
            Optional<Kill> kill = planKill.get();
            sender.send(producer, total / 2, total, () -> kill.isPresent() && attempt(kill.get()));
            sender.awaitAcknowledged(ACKNOWLEDGE_TIMEOUT, diagnostics);
        }
    }

    private static boolean attempt(Kill kill) {
        boolean isKilled = kill.attempt().getAsBoolean();
        if (isKilled) {
            kill.recovery().start();
        }
        return isKilled;
    }

    @Override
    public Optional<DemoResult.Embedded> embeddedResult(Client client) {
        return Optional.empty();
    }

    @Override
    public CommitLatency measureLatency(Client client) {
        try (Producer producer = client.producer()) {
            return CommitLatency.measure(producer, DemoRun.LATENCY_TOPIC, CommitLatency.samplesFor(total));
        }
    }
}
