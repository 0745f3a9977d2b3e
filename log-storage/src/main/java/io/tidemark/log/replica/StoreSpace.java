package io.tidemark.log.replica;

/**
 * How much of its disk a store uses, and may still use.
 *
 * @param logBytes the size of all open logs
 * @param roomBytes what appends may still take; negative if less than the reserve is free
 * @param isFull whether there is no such room, or a log waits for space. A quota can cause that despite the room
 */
public record StoreSpace(long logBytes, long roomBytes, long reserveBytes, boolean isFull) {}
