package io.tidemark.spring;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Knows whether this thread's Spring transaction can still roll back. Spring's own flags also report a transaction in
 * the callbacks that follow its commit, so the {@link TransactionWatcher} adds an instance to each one that begins. Is
 * loaded only if the application has Spring's transactions. An instance is owned by its transaction's thread.
 */
final class DatabaseTransaction implements TransactionSynchronization {
    private boolean isCommitted;

    /** Returns whether this thread is in a writable transaction that has not completed. */
    static boolean isOpen() {
        // Spring ends the synchronization before it calls afterCompletion, and the event listeners of that phase.
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                || isResourceless()) {
            return false;
        }
        for (TransactionSynchronization callback : TransactionSynchronizationManager.getSynchronizations()) {
            if (callback instanceof DatabaseTransaction watched) {
                return !watched.isCommitted;
            }
        }
        return !isInLateCallback();
    }

    /**
     * Spring Batch runs a step that has no database under such a manager, which binds itself to the thread. It is often
     * no bean. A database's transaction inside the step binds a holder of its connection.
     */
    private static boolean isResourceless() {
        Map<Object, Object> bound = TransactionSynchronizationManager.getResourceMap();
        return bound.values().stream().noneMatch(ResourceHolder.class::isInstance)
                && bound.keySet().stream()
                        .anyMatch(key -> key.getClass().getSimpleName().equals("ResourcelessTransactionManager"));
    }

    /**
     * Decides for a manager that is no bean or older than Spring 6.1. It also decides for a {@code @Transactional}
     * method that an {@code AFTER_COMMIT} listener calls, which joins the completed transaction with new flags.
     */
    private static boolean isInLateCallback() {
        String caller = TransactionSynchronizationUtils.class.getName();
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(caller)
                        && frame.getMethodName().startsWith("invokeAfter")));
    }

    /** Runs an action if the {@linkplain #isOpen open} transaction commits what this thread has done so far. */
    static void onCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new CommitAction(action));
    }

    /** It precedes the application's callbacks. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
        isCommitted = true;
    }

    /** A rollback to an earlier savepoint cancels the action. Spring reports savepoints from 6.2 on. */
    private static final class CommitAction implements TransactionSynchronization {
        private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(0));
        private final Runnable action;
        private boolean isCancelled;

        CommitAction(Runnable action) {
            this.action = action;
        }

        /** What the application's callbacks send must follow what the transaction has sent. */
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void savepoint(Object savepoint) {
            laterSavepoints.add(savepoint);
        }

        @Override
        public void savepointRollback(Object savepoint) {
            isCancelled |= !laterSavepoints.contains(savepoint);
        }

        @Override
        public void afterCommit() {
            if (!isCancelled) {
                action.run();
            }
        }
    }
}
