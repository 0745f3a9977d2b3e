package io.tidemark.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Adds a {@link DatabaseTransaction} to each transaction of the application's managers. Thread-safe. */
final class TransactionWatcher implements BeanPostProcessor, PriorityOrdered {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            TransactionListeners.add(manager, new BeginListener());
        }
        return bean;
    }

    /** It precedes the application's post-processors, which may need a manager. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    private record BeginListener() implements TransactionExecutionListener {
        @Override
        public void afterBegin(TransactionExecution begun, @Nullable Throwable failure) {
            if (failure == null
                    && begun.isNewTransaction()
                    && TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(new DatabaseTransaction());
            }
        }
    }
}
