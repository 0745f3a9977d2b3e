package io.tidemark.spring;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows the transactions in which the outbox can send. Spring's own flags also report a transaction that has committed,
 * or that belongs to another database. A row that is inserted then may never be committed.
 *
 * <p>It watches each manager from its creation, because a transaction can begin before the outbox has started.
 * Thread-safe.
 */
final class OutboxTransactions implements BeanPostProcessor, PriorityOrdered {
    /** The writable transactions, by Spring's holder of their connection. */
    private final Map<Object, OpenTransaction> transactions = new ConcurrentHashMap<>();

    /** Spring creates the post-processors on the thread that starts the context. */
    private final Thread contextThread = Thread.currentThread();

    private volatile Consumer<DataSource> beforeBegin = source -> {};

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            watch(manager);
        }
        return bean;
    }

    /** It precedes the application's post-processors, which may need a manager. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    /** Idempotent. */
    void watch(ConfigurableTransactionManager manager) {
        DataSource source = ApplicationDatabase.sourceOf(manager);
        if (source != null) {
            TransactionListeners.add(manager, new BeginListener(this, source));
        }
    }

    /** Sets what runs before each writable transaction takes its connection. */
    void beforeBegin(Consumer<DataSource> action) {
        beforeBegin = action;
    }

    boolean isContextThread() {
        return Thread.currentThread().equals(contextThread);
    }

    /** Returns this thread's writable transaction on a data source. */
    @Nullable
    OpenTransaction current(DataSource source) {
        Object holder = TransactionSynchronizationManager.getResource(source);
        return holder == null ? null : transactions.get(holder);
    }

    /** Records the transactions of one manager. */
    private record BeginListener(OutboxTransactions owner, DataSource source) implements TransactionExecutionListener {
        @Override
        public void beforeBegin(TransactionExecution transaction) {
            if (!transaction.isReadOnly()) {
                owner.beforeBegin.accept(source);
            }
        }

        @Override
        public void afterBegin(TransactionExecution begun, @Nullable Throwable failure) {
            Object holder = TransactionSynchronizationManager.getResource(source);
            boolean isWritable = failure == null && begun.isNewTransaction() && !begun.isReadOnly();
            if (isWritable && holder != null && TransactionSynchronizationManager.isSynchronizationActive()) {
                OpenTransaction transaction = owner.new OpenTransaction(holder);
                TransactionSynchronizationManager.registerSynchronization(transaction);
                owner.transactions.put(holder, transaction);
            }
        }
    }

    /** Ends before the application's callbacks run. Owned by the transaction's thread. */
    final class OpenTransaction implements TransactionSynchronization {
        private final Object holder;
        private Runnable onCommit = () -> {};

        OpenTransaction(Object holder) {
            this.holder = holder;
        }

        void onCommit(Runnable action) {
            onCommit = action;
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            transactions.remove(holder);
            onCommit.run();
        }

        @Override
        public void afterCompletion(int status) {
            transactions.remove(holder);
        }
    }
}
