package io.tidemark.examples;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs copies of a task, each on its own thread. Closing interrupts them. */
final class Parallel<T> implements AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ExecutorCompletionService<T> completed = new ExecutorCompletionService<>(threads);
    private final int copies;

    Parallel(int copies, Callable<T> task) {
        this.copies = copies;
        for (int i = 0; i < copies; i++) {
            var unused = completed.submit(task);
        }
    }

    /** Waits for all results, or for the first failure. */
    List<T> results() throws InterruptedException, ExecutionException {
        List<T> results = new ArrayList<>();
        while (results.size() < copies) {
            results.add(completed.take().get());
        }
        return results;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
