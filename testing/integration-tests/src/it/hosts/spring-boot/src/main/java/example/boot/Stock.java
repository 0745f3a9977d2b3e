package example.boot;

import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import org.springframework.stereotype.Component;

/** A state machine that the starter replicates, with the application's Jackson for its commands and results. */
@Component
class Stock implements StateMachine<Stock.Sell, Stock.Receipt> {
    /** An instant shows that the mapper has the application's modules. */
    record Sell(int count, Instant at) {}

    /** The total so far. */
    record Receipt(int sold) {}

    private int sold;

    @Override
    public Receipt apply(long offset, long timeMs, Sell sell) {
        sold += sell.count();
        return new Receipt(sold);
    }

    @Override
    public Snapshot snapshot() {
        int copy = sold;
        return out -> new DataOutputStream(out).writeInt(copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sold = new DataInputStream(in).readInt();
    }
}
