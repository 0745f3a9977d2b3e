package io.tidemark.log;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.setting.LogSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a log's archive; see {@link LogConfig.Builder#remote(String)}. The log stores all but {@code store}
 * and {@code restoreIfEmpty}.
 *
 * <p><b>Retention.</b> Retention deletes whole objects, and counts their age from their upload. The log start offset is
 * the first offset in the archive or on the disk, whichever is lower. {@link Log#sizeBytes()} counts only the bytes on
 * the disk. A compacted log stays on the disk completely. Deleting a log does not delete its archive.
 *
 * <p><b>Disk space.</b> Logs with an archive keep at most half of {@link LogStoreConfig#bytesMax()} on the disk. The
 * other half is for records that wait for their upload. When that is full too, appends throw
 * {@link SizeLimitException}. The cache of downloads does not count. It takes at most 4,096 files and a quarter of the
 * free space, and is emptied when appends lack space.
 *
 * <p><b>Reads.</b> A read waits for the object store, even beyond the timeout of a tail. An interrupt ends that wait
 * with {@link RemoteStoreException}. A {@link LogSlice} of downloaded records holds at most 64 KiB or one batch. A
 * {@link ReadOnlyLog} connects to the stored location itself, and keeps up to 8 MiB of the archive on the heap.
 *
 * <p><b>The grace period.</b> A dropped object stays for the period, and up to an hour longer. A change of the wall
 * clock cannot end the period, and only a running log deletes objects. After the period was shortened, nothing is
 * deleted early until the longer one has passed once more. To end it sooner, delete the objects below {@code history/}.
 * The log then deletes the rest within a day.
 *
 * <p>The manual's page {@code docs/reference/log-settings.md} gives the meaning, default and range of each setting.
 *
 * @param location a directory or a URI such as {@code s3://bucket/prefix}; empty if the log has no archive
 * @param store the application's own client for the location, which the log does not close; null to open one
 */
public record RemoteConfig(
        String location,
        @Nullable ObjectStore store,
        Duration localRetentionAge,
        long localRetentionBytes,
        Duration uploadInterval,
        long remoteCacheBytes,
        Duration remoteTimeout,
        Duration remoteGracePeriod,
        boolean restoreIfEmpty) {
    /** The defaults, without an archive. */
    public static final RemoteConfig OFF = new RemoteConfig(
            "",
            null,
            LogSetting.LOCAL_RETENTION_AGE.defaultValue(),
            LogSetting.LOCAL_RETENTION_BYTES.defaultValue(),
            LogSetting.UPLOAD_INTERVAL.defaultValue(),
            LogSetting.REMOTE_CACHE_BYTES.defaultValue(),
            LogSetting.REMOTE_TIMEOUT.defaultValue(),
            LogSetting.REMOTE_GRACE_PERIOD.defaultValue(),
            LogSetting.RESTORE_IF_EMPTY.defaultValue());

    /**
     * Checks the settings, and makes a directory absolute.
     *
     * @throws IllegalArgumentException if any is invalid, or the location holds credentials
     */
    public RemoteConfig {
        location = location.isEmpty() ? location : StoreLocation.normalize(location);
        final List<String> problems = new ArrayList<>();
        LogSetting.LOCAL_RETENTION_AGE.check(localRetentionAge, problems);
        LogSetting.LOCAL_RETENTION_BYTES.check(localRetentionBytes, problems);
        LogSetting.UPLOAD_INTERVAL.check(uploadInterval, problems);
        LogSetting.REMOTE_CACHE_BYTES.check(remoteCacheBytes, problems);
        LogSetting.REMOTE_TIMEOUT.check(remoteTimeout, problems);
        LogSetting.REMOTE_GRACE_PERIOD.check(remoteGracePeriod, problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid log configuration: " + String.join("; ", problems));
        }
    }

    /** Returns whether a location is set. */
    public boolean isEnabled() {
        return !location.isEmpty();
    }

    /** Returns whether the local disk may keep less than the archive. */
    public boolean limitsLocalRetention() {
        return localRetentionBytes != LogConfig.UNLIMITED || !localRetentionAge.equals(LogConfig.FOREVER);
    }
}
