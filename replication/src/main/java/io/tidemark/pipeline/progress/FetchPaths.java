package io.tidemark.pipeline.progress;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FollowerFetcher;

/**
 * The parts of a lane that the progress stage informs of appends, high watermarks and roles.
 *
 * @param fetches serves the followers of the partitions that this broker leads
 * @param consumes serves consumers
 * @param fetcher copies the partitions that this broker follows
 */
public record FetchPaths(FetchService fetches, ConsumeService consumes, FollowerFetcher fetcher) {}
