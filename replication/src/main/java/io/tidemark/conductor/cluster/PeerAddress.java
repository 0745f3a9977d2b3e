package io.tidemark.conductor.cluster;

/** The advertised address of one incarnation of a broker. */
public record PeerAddress(int broker, long incarnation, String host, int port) {}
