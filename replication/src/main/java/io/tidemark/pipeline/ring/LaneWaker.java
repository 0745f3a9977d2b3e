package io.tidemark.pipeline.ring;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.Sequence;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.WaitStrategy;
import io.tidemark.transport.Transport;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a lane that is waiting for the network. The ring calls {@link #signalAllWhenBlocking} after every publish.
 *
 * <p>A producer publishes and then reads the flag; the lane sets the flag and then polls the ring. A publish is a
 * release store, which a later load may overtake, so both sides need a full fence between their two steps. Without it
 * the wake-up can be lost, as {@code LaneWakeUpTest} shows.
 *
 * <p>Any thread may signal or wake; the other methods belong to the lane's thread.
 */
public final class LaneWaker implements WaitStrategy {
    private final AtomicBoolean sleeping = new AtomicBoolean();
    private volatile @Nullable Transport transport;

    public void attach(Transport newTransport) {
        transport = newTransport;
    }

    public void detach() {
        transport = null;
    }

    /** The lane must poll the ring again between this call and parking. */
    public void beginSleep() {
        sleeping.set(true);
        VarHandle.fullFence();
    }

    public void endSleep() {
        sleeping.set(false);
    }

    @Override
    public void signalAllWhenBlocking() {
        VarHandle.fullFence();
        if (sleeping.get() && sleeping.compareAndSet(true, false)) {
            wakeUp();
        }
    }

    void wakeUp() {
        Transport current = transport;
        if (current != null) {
            current.wakeUp();
        }
    }

    @Override
    public long waitFor(long sequence, Sequence cursor, Sequence dependentSequence, SequenceBarrier barrier)
            throws AlertException {
        throw new UnsupportedOperationException("a lane's ring must be polled, not waited on");
    }
}
