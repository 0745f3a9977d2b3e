package io.tidemark.examples;

import io.tidemark.examples.Inventory.Receipt;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Three buyers order more tickets than the {@link Inventory} has, while its hosts are killed, paused and wiped. */
public final class InventoryRun {
    static final int STOCK = 150;
    static final int ORDERS_PER_PHASE = 40;

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final HostProcesses hosts;
    private final Semaphore toOrder = new Semaphore(0);
    private final Semaphore answered = new Semaphore(0);
    private final List<Sale> sales = new CopyOnWriteArrayList<>();
    private final List<Read> reads = new CopyOnWriteArrayList<>();

    /** An order for one ticket, from its first attempt to its reply. */
    record Sale(long startNs, long endNs, Receipt receipt) {}

    /** A read of the stock. */
    record Read(long startNs, long endNs, int left) {}

    /** Every call of a run, and the stock that each host reports at the end. */
    record History(List<Sale> sales, List<Read> reads, List<Integer> left) {
        long sold() {
            return sales.stream().filter(sale -> sale.receipt().accepted()).count();
        }
    }

    private InventoryRun(HostProcesses hosts) {
        this.hosts = hosts;
    }

    /** Runs the example. */
    public static void main(String[] args) throws IOException, InterruptedException {
        History history = run();
        System.out.println(history.sales().size() + " orders for " + STOCK + " tickets: " + history.sold()
                + " sold, and the hosts have " + history.left() + " left");
    }

    static History run() throws IOException, InterruptedException {
        ExecutorService buyers = Executors.newCachedThreadPool();
        try (HostProcesses hosts = new HostProcesses()) {
            return new InventoryRun(hosts).sell(buyers);
        } finally {
            buyers.shutdownNow();
        }
    }

    private History sell(ExecutorService buyers) throws IOException, InterruptedException {
        System.out.println("starting three hosts, each with a broker and a ZooKeeper member");
        for (int id = 1; id <= HostProcesses.COUNT; id++) {
            hosts.start(id);
        }
        change(1, STOCK);
        IntStream.rangeClosed(1, HostProcesses.COUNT).forEach(id -> buyers.execute(() -> buy(id)));

        beginPhase("killing host 1");
        hosts.kill(1);
        sellDuringFault();
        hosts.start(1);
        endPhase(1);

        beginPhase("pausing host 2");
        hosts.signal(2, "STOP");
        sellDuringFault();
        hosts.signal(2, "CONT");
        endPhase(2);

        beginPhase("killing host 3 and deleting its directory");
        hosts.kill(3);
        hosts.wipe(3);
        sellDuringFault();
        hosts.start(3);
        endPhase(3);

        toOrder.release(2 * ORDERS_PER_PHASE);
        awaitAnswers(2 * ORDERS_PER_PHASE);
        List<Integer> left = IntStream.rangeClosed(1, HostProcesses.COUNT)
                .mapToObj(id -> Integer.valueOf(hosts.call(id, "left ticket").orElseThrow()))
                .toList();
        return new History(List.copyOf(sales), List.copyOf(reads), left);
    }

    /** Returns while orders are in flight. */
    private void beginPhase(String fault) throws InterruptedException {
        toOrder.release(ORDERS_PER_PHASE / 2);
        awaitAnswers(ORDERS_PER_PHASE / 4);
        System.out.println(fault);
    }

    private void sellDuringFault() throws InterruptedException {
        toOrder.release(ORDERS_PER_PHASE / 2);
        awaitAnswers(ORDERS_PER_PHASE / 2);
    }

    /** Waits until a host has all data again, because three hosts tolerate one fault at a time. */
    private void endPhase(int id) throws InterruptedException {
        awaitAnswers(ORDERS_PER_PHASE / 4);
        long deadlineNs = System.nanoTime() + PATIENCE.toNanos();
        while (hosts.call(id, "left ticket").isEmpty()
                || !hosts.call(id, "in-sync").equals(Optional.of("true"))) {
            pause(deadlineNs, "host " + id + " to catch up");
        }
        System.out.println("host " + id + " has caught up, with " + call(id, "left ticket") + " tickets left");
    }

    private void awaitAnswers(int count) throws InterruptedException {
        if (!answered.tryAcquire(count, PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException("the orders were not answered in time: answered=" + sales.size());
        }
    }

    private void buy(int id) {
        try {
            while (true) {
                toOrder.acquire();
                long startNs = System.nanoTime();
                Receipt receipt = change(id, -1);
                long soldNs = System.nanoTime();
                sales.add(new Sale(startNs, soldNs, receipt));
                int left = Integer.parseInt(call(id, "left ticket"));
                reads.add(new Read(soldNs, System.nanoTime(), left));
                answered.release();
            }
        } catch (InterruptedException runEnded) {
            Thread.currentThread().interrupt();
        }
    }

    /** The request id makes it safe to repeat the change on another host when its outcome is unknown. */
    private Receipt change(int id, int quantity) throws InterruptedException {
        String[] reply =
                call(id, "change " + call(id, "id") + " ticket " + quantity).split(" ", -1);
        return new Receipt(Boolean.parseBoolean(reply[0]), Integer.parseInt(reply[1]));
    }

    /** Tries the hosts in turn. */
    private String call(int firstId, String request) throws InterruptedException {
        long deadlineNs = System.nanoTime() + PATIENCE.toNanos();
        for (int id = firstId; ; id = id % HostProcesses.COUNT + 1) {
            Optional<String> reply = hosts.call(id, request);
            if (reply.isPresent()) {
                return reply.get();
            }
            pause(deadlineNs, "a reply to " + request);
        }
    }

    private static void pause(long deadlineNs, String awaited) throws InterruptedException {
        if (System.nanoTime() - deadlineNs > 0) {
            throw new IllegalStateException("timed out waiting for " + awaited);
        }
        Thread.sleep(20);
    }
}
