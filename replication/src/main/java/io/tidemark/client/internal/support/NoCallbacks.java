package io.tidemark.client.internal.support;

import io.tidemark.client.ConsumerRebalanceListener;

/** The rebalance listener of a consumer that has subscribed without one. */
public final class NoCallbacks implements ConsumerRebalanceListener {}
