package io.tidemark.spring;

import java.util.ArrayList;
import java.util.List;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;

/** Adds listeners to transaction managers that may be in use. */
final class TransactionListeners {
    private TransactionListeners() {}

    /** Does nothing if the manager has an equal listener. */
    static void add(ConfigurableTransactionManager manager, TransactionExecutionListener listener) {
        synchronized (manager) {
            // A copy, because other threads may iterate over the list.
            List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
            if (!listeners.contains(listener)) {
                listeners.add(listener);
                manager.setTransactionExecutionListeners(listeners);
            }
        }
    }
}
