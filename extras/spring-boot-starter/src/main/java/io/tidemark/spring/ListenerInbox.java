package io.tidemark.spring;

import io.tidemark.client.BatchHandler;
import io.tidemark.client.Message;
import io.tidemark.jdbc.Inbox;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/** The inbox of the listener methods. It touches no database until a method asks for it. Thread-safe. */
final class ListenerInbox implements AutoCloseable {
    private static final List<Integer> SUSPENDING = List.of(
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
            TransactionDefinition.PROPAGATION_NEVER);

    private final ConfigurableListableBeanFactory beans;
    private final @Nullable Duration retention;
    private volatile @Nullable Inbox inbox;

    ListenerInbox(ConfigurableListableBeanFactory beans, @Nullable Duration retention) {
        this.beans = beans;
        this.retention = retention;
    }

    /** The {@link ListenerContainer} makes one call at a time. */
    Transactions of(Method method, Class<?> type) {
        ApplicationDatabase database = ApplicationDatabase.of(beans);
        TransactionAttribute own =
                new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
        if (own != null
                && (own.isReadOnly()
                        || SUSPENDING.contains(own.getPropagationBehavior())
                        || !database.manager().equals(managerOf(own)))) {
            throw new IllegalArgumentException("its @Transactional must be writable, and join the transaction of the"
                    + " inbox, whose manager is the primary one or " + ApplicationDatabase.OWN_BEAN);
        }
        // Spring ignores the isolation and the timeout of a method that joins a transaction.
        var definition = new DefaultTransactionDefinition(own == null ? TransactionDefinition.withDefaults() : own);
        definition.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        try {
            if (inbox == null) {
                inbox = retention == null ? Inbox.open(database.source()) : Inbox.open(database.source(), retention);
            }
            return new Transactions(inbox, database, definition, new ReadOnlyErrors(beans));
        } catch (SQLException e) {
            throw new IllegalArgumentException("cannot open the inbox: " + e.getMessage(), e);
        }
    }

    private @Nullable TransactionManager managerOf(TransactionAttribute attribute) {
        String name = Objects.requireNonNullElse(attribute.getQualifier(), "");
        return name.isEmpty()
                ? beans.getBeanProvider(TransactionManager.class).getIfUnique()
                : BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, name);
    }

    @Override
    public void close() {
        if (inbox != null) {
            inbox.close();
        }
    }

    /** Runs each call of one method in a transaction, which any exception rolls back. */
    record Transactions(
            Inbox inbox, ApplicationDatabase database, TransactionDefinition definition, ReadOnlyErrors readOnly) {
        boolean isOutage(Throwable error) {
            return error instanceof SQLRecoverableException
                    || (error instanceof SQLException && (TemporaryErrors.OUTAGES.test(error) || readOnly.test(error)));
        }

        void handle(List<Message<Object>> messages, BatchHandler<Object> method) throws Exception {
            try {
                TransactionStatus transaction = begin();
                // As a resource, a failed rollback cannot replace the first error.
                AutoCloseable rollback = () -> rollBackIfOpen(transaction);
                try (rollback) {
                    handleNew(messages, method);
                    database.manager().commit(transaction);
                }
            } catch (SQLRecoverableException outage) {
                throw outage;
            } catch (Exception e) {
                requireReply(e);
                throw e;
            }
        }

        private TransactionStatus begin() throws SQLException {
            try {
                return database.manager().getTransaction(definition);
            } catch (RuntimeException e) {
                throw new SQLRecoverableException("the inbox cannot begin a transaction", e);
            }
        }

        private void handleNew(List<Message<Object>> messages, BatchHandler<Object> method) throws Exception {
            // The transaction releases it.
            Connection connection = DataSourceUtils.getConnection(database.source());
            boolean[] isNew = inbox.addAll(
                    connection,
                    messages.get(0).group(),
                    messages.stream().map(Message::record).toList());
            List<Message<Object>> added = new ArrayList<>();
            for (int i = 0; i < isNew.length; i++) {
                if (isNew[i]) {
                    added.add(Inbox.withoutSends(messages.get(i)));
                }
            }
            if (!added.isEmpty()) {
                method.handle(added);
                inbox.verify(connection, added.get(0).group(), added.get(0).record());
            }
        }

        private void rollBackIfOpen(TransactionStatus transaction) {
            if (!transaction.isCompleted()) {
                database.manager().rollback(transaction);
            }
        }

        /** An error may not show the outage that caused it, as with a timeout, or if the method has replaced it. */
        private void requireReply(Exception failure) throws SQLException {
            try {
                new JdbcTemplate(database.source()).execute("SELECT 1");
            } catch (DataAccessException outage) {
                outage.addSuppressed(failure);
                throw new SQLRecoverableException("the inbox's database does not reply", outage);
            }
        }
    }
}
