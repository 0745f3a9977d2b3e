package io.tidemark.log.replica.shared;

import io.tidemark.log.LogConfig;

/**
 * The topic whose open logs take the most space in a store. A standalone or named log is a topic with one partition.
 *
 * @param config that of its largest log
 * @param retentionBytes a size limit that frees about half of that log. Only whole segments are deleted, so it is lower
 *     if the oldest segment has more than half, and 0 if that is the only one
 */
public record LargestTopic(String name, long sizeBytes, LogConfig config, long retentionBytes) {}
