package io.tidemark.kafka.call;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.metadata.image.ClusterImage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Gives this broker's metadata a short time to catch up with the controller. */
public final class ImageWait {
    private static final int POLL_MS = 5;
    private static final int POLLS_MAX = 200;

    private ImageWait() {}

    /** Runs the task once the condition holds, or after about a second. */
    public static void until(BrokerView broker, KafkaCall call, Predicate<ClusterImage> condition, Runnable task) {
        poll(call.session(), () -> condition.test(broker.image()), task, POLLS_MAX);
    }

    private static void poll(ClientSession session, BooleanSupplier condition, Runnable task, int left) {
        if (left == 0 || condition.getAsBoolean()) {
            task.run();
        } else {
            session.schedule(POLL_MS, () -> poll(session, condition, task, left - 1));
        }
    }
}
