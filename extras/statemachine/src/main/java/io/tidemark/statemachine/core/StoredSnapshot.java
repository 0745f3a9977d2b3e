package io.tidemark.statemachine.core;

/**
 * A snapshot whose chunks matched its trailer.
 *
 * @param id the random id of its request
 * @param offset the offset of its request in the commands topic
 * @param firstChunk the offset of its first chunk in the snapshots topic
 * @param size the bytes in its chunks
 * @param checksum the CRC-32C of those bytes, the offset and a version other than 0
 * @param version the application's version in effect at that offset
 */
public record StoredSnapshot(long id, long offset, long firstChunk, long size, long checksum, int version) {}
