package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.Client;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the {@link Comparison} before a service serves. If the location is unreachable, only its writer makes it. */
public final class StartCheck {
    private static final Logger LOG = LoggerFactory.getLogger(StartCheck.class);
    private static final long REPLY_SECONDS_MAX = 5;
    private static final long READ_SECONDS_MAX = 30;

    private StartCheck() {}

    /** Throws a {@link BackupException} if the cluster lacks records that the location has. */
    public static void run(Client client, WriterSettings settings) {
        final String clusterId = client.admin().describeCluster().clusterId();
        try (BackupStore store = BackupStore.open(settings.location())) {
            var unused = within(REPLY_SECONDS_MAX, store::listing);
            final Comparison comparison = within(READ_SECONDS_MAX, () -> new Comparison(store, clusterId, settings));
            final Point last = comparison.own().last();
            if (last != null) {
                compare(client, comparison, last, settings);
            }
        } catch (Comparison.OlderState e) {
            throw e.forUser();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn(
                    "the cluster starts without a comparison with its backup, whose writer makes that later:"
                            + " location={}, cause={}",
                    settings.location(),
                    e.getCause() == null
                            ? "the store does not reply"
                            : LogText.escapeWhole(e.getCause().toString()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BackupException("the comparison with the backup was interrupted: cluster=" + clusterId, e);
        }
    }

    /** Changes the point, which is never stored. */
    private static void compare(Client client, Comparison comparison, Point last, WriterSettings settings)
            throws InterruptedException {
        try (Leaders leaders = new Leaders(client)) {
            final ClusterCut cut = new Cuts(
                            client.admin(),
                            leaders,
                            last,
                            settings,
                            new Rights(settings),
                            () -> new PartitionCopy(0, 0))
                    .takeEnds();
            new HistoryCheck(client, leaders.lostConnections()).run(cut);
            comparison.require(last, cut, leaders);
        }
    }

    /** Reads on another thread, because nothing ends a request to a share that hangs. */
    private static <T> T within(long seconds, Callable<T> read)
            throws InterruptedException, ExecutionException, TimeoutException {
        final FutureTask<T> task = new FutureTask<>(read);
        new Runner("tidemark-backup-check", Runner.DETACHED).newThread(task).start();
        try {
            return task.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Comparison.OlderState found) {
                throw found;
            }
            throw e;
        } finally {
            task.cancel(true);
        }
    }
}
