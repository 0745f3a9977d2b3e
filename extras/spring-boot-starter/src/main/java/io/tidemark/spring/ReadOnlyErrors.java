package io.tidemark.spring;

import io.tidemark.jdbc.internal.Outages;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.util.ClassUtils;

/**
 * Matches the rejection of a write by a database that takes none. A write in a read-only transaction causes the same
 * error. It does not match if Spring has reported such a transaction, or if all databases say that they take writes.
 * Thread-safe.
 */
final class ReadOnlyErrors implements Predicate<Throwable> {
    /** Is added to an error as a suppressed one. */
    private static final class InReadOnlyTransaction extends Exception {
        private static final long serialVersionUID = 1;

        InReadOnlyTransaction() {
            super("the write was in a transaction with readOnly = true", null, false, false);
        }
    }

    private final BooleanSupplier isOutage;

    ReadOnlyErrors(ConfigurableListableBeanFactory beans) {
        boolean canAsk = Stream.of("javax.sql.DataSource", ApplicationDatabase.SPRING_JDBC, "io.tidemark.jdbc.Inbox")
                .allMatch(name -> ClassUtils.isPresent(name, beans.getBeanClassLoader()));
        isOutage = canAsk ? Databases.question(beans) : () -> true;
    }

    /** Makes the transaction managers report to {@link Delivery}. That needs Spring Boot 3.2. Idempotent. */
    static void watchTransactions(ConfigurableListableBeanFactory beans) {
        if (ClassUtils.isPresent(ApplicationDatabase.SPRING_LISTENER, beans.getBeanClassLoader())) {
            Transactions.watch(beans);
        }
    }

    /** Notes that a failure has ended a read-only transaction. */
    static void markAsMistake(Throwable failure) {
        TemporaryErrors.causes(failure)
                .filter(TemporaryErrors::isReadOnly)
                .forEach(error -> error.addSuppressed(new InReadOnlyTransaction()));
    }

    @Override
    public boolean test(Throwable error) {
        return TemporaryErrors.isReadOnly(error)
                && Stream.of(error.getSuppressed()).noneMatch(InReadOnlyTransaction.class::isInstance)
                && isOutage.getAsBoolean();
    }

    /** Creates no lazy bean. */
    private static <T> Stream<T> existing(ConfigurableListableBeanFactory beans, Class<T> type) {
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(beans::containsSingleton)
                .map(name -> beans.getBean(name, type));
    }

    /** Is loaded only if the application has Spring's transactions. */
    private record Transactions() implements TransactionExecutionListener {
        static void watch(ConfigurableListableBeanFactory beans) {
            existing(beans, ConfigurableTransactionManager.class)
                    .forEach(manager -> TransactionListeners.add(manager, new Transactions()));
        }

        @Override
        public void beforeBegin(TransactionExecution transaction) {
            Delivery.setEndedReadOnly(false);
        }

        @Override
        public void beforeRollback(TransactionExecution transaction) {
            // An outer transaction rolls back after the read-only one that has failed.
            if (transaction.isReadOnly()) {
                Delivery.setEndedReadOnly(true);
            }
        }
    }

    /** Is loaded only if the application has Spring's JDBC. */
    private static final class Databases {
        private Databases() {}

        static BooleanSupplier question(ConfigurableListableBeanFactory beans) {
            Outages outages = new Outages(() -> existing(beans, DataSource.class)
                    .flatMap(Databases::targets)
                    .distinct()
                    .toList());
            return outages::explainsReadOnlyError;
        }

        private static Stream<DataSource> targets(DataSource source) {
            if (source instanceof AbstractRoutingDataSource router) {
                return Stream.concat(
                                router.getResolvedDataSources().values().stream(),
                                Stream.ofNullable(router.getResolvedDefaultDataSource()))
                        .flatMap(Databases::targets);
            }
            DataSource target = source instanceof DelegatingDataSource proxy ? proxy.getTargetDataSource() : null;
            return target == null ? Stream.of(source) : targets(target);
        }
    }
}
