package io.tidemark.client.internal.producer;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Field;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

class AppendLockTest {
    /** That poller is a virtual thread, and the other sender is pinned to the only carrier. */
    @Test
    void shouldNotWaitForEverBehindAPollerThatCannotRun() throws ReflectiveOperationException {
        final AppendLock lock = new AppendLock();
        final Field field = AppendLock.class.getDeclaredField("poller");
        field.setAccessible(true);
        final ReentrantLock poller = (ReentrantLock) field.get(lock);
        final Thread sender = new Thread(lock::lockAmongMany);
        sender.setDaemon(true);
        lock.lock();
        poller.lock();
        try {
            sender.start();
            await("the sender parks", () -> sender.getState() != Thread.State.RUNNABLE);

            lock.unlock();

            await("the sender has the lock", () -> !sender.isAlive());
            assertEquals(1, lock.state);
        } finally {
            poller.unlock();
        }
    }
}
