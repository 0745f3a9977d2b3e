package io.tidemark.security;

/**
 * Decides what clients may do.
 *
 * <p>The broker calls it for every request, from several threads that also serve other clients. It must be thread-safe
 * and must not block. The broker caches no decision. If a call throws, the request is denied.
 *
 * <p>It is not asked about brokers, super users or trusted embedded clients, and cannot let a client act as a broker.
 */
@FunctionalInterface
public interface Authorizer {

    /**
     * Returns whether the principal has the right on the resource, which need not exist.
     *
     * @param name the topic name or group id; empty for the cluster
     */
    boolean allows(Principal principal, Right right, ResourceType type, String name);
}
