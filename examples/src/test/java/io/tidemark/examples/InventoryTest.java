package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.examples.Inventory.Receipt;
import io.tidemark.sim.Linearizability;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the inventory in three processes with embedded ZooKeeper and 128 MiB of heap each. */
@Timeout(300)
@Tag("slow")
@Tag("long")
final class InventoryTest {
    @Test
    void shouldSellExactlyTheStockInALinearizableHistory() throws Exception {
        InventoryRun.History run = InventoryRun.run();

        assertEquals(5 * InventoryRun.ORDERS_PER_PHASE, run.sales().size());
        assertEquals(InventoryRun.STOCK, run.sold());
        assertEquals(List.of(0, 0, 0), run.left());

        var history = new Linearizability<Integer>(InventoryRun.STOCK);
        for (InventoryRun.Sale sale : run.sales()) {
            history.completed("sell: " + sale.receipt(), sale.startNs(), sale.endNs(), stock -> {
                Receipt expected = new Receipt(stock > 0, Math.max(0, stock - 1));
                return expected.equals(sale.receipt()) ? expected.left() : null;
            });
        }
        for (InventoryRun.Read read : run.reads()) {
            history.read("read: " + read.left(), read.startNs(), read.endNs(), stock -> stock == read.left());
        }
        assertEquals(Optional.empty(), history.violation());
    }
}
