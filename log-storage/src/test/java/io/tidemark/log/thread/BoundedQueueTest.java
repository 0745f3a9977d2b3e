package io.tidemark.log.thread;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BoundedQueueTest {
    private static final int THREADS = 3;
    private static final int ELEMENTS_EACH = Boolean.getBoolean("tidemark.long") ? 500_000 : 20_000;

    @ParameterizedTest
    @CsvSource({"1,2", "2,2", "3,4", "64,64", "65,128"})
    void shouldHoldItsCapacityInOrderInEveryLap(int wanted, int capacity) {
        final BoundedQueue<Integer> queue = new BoundedQueue<>(wanted);
        assertEquals(capacity, queue.capacity());
        for (int lap = 0; lap < 3; lap++) {
            for (int i = 0; i < capacity; i++) {
                assertTrue(queue.offer(i));
            }
            assertFalse(queue.offer(-1));
            for (int i = 0; i < capacity; i++) {
                assertEquals(i, queue.poll());
            }
            assertNull(queue.poll());
            // The next lap starts in another slot.
            assertTrue(queue.offer(-1));
            assertEquals(-1, queue.poll());
        }
    }

    @Test
    void shouldDeliverEachElementOnceAndInTheOrderOfItsProducer() throws Exception {
        final BoundedQueue<Integer> queue = new BoundedQueue<>(256);
        final List<Callable<List<Integer>>> tasks = new ArrayList<>();
        for (int thread = 0; thread < THREADS; thread++) {
            final int first = thread * ELEMENTS_EACH;
            tasks.add(() -> produce(queue, first));
            tasks.add(() -> consume(queue));
        }
        final ExecutorService threads = Executors.newCachedThreadPool();
        final List<Integer> all = new ArrayList<>();
        try {
            for (final Future<List<Integer>> result :
                    threads.invokeAll(tasks, DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
                all.addAll(result.get());
            }
        } finally {
            threads.shutdownNow();
        }
        all.sort(null);
        assertEquals(IntStream.range(0, THREADS * ELEMENTS_EACH).boxed().toList(), all);
    }

    private static List<Integer> produce(BoundedQueue<Integer> queue, int first) throws InterruptedException {
        for (int i = 0; i < ELEMENTS_EACH; i++) {
            while (!queue.offer(first + i)) {
                pause();
            }
        }
        return List.of();
    }

    private static List<Integer> consume(BoundedQueue<Integer> queue) throws InterruptedException {
        final List<Integer> taken = new ArrayList<>();
        final int[] next = new int[THREADS];
        while (taken.size() < ELEMENTS_EACH) {
            final Integer element = queue.poll();
            if (element == null) {
                pause();
            } else {
                assertTrue(element >= next[element / ELEMENTS_EACH]);
                next[element / ELEMENTS_EACH] = element + 1;
                taken.add(element);
            }
        }
        return taken;
    }

    private static void pause() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        LockSupport.parkNanos(1);
    }
}
