package io.tidemark.controller;

import io.tidemark.wire.DrainAction;

/** A step in draining a broker. Its result lists the drained brokers. */
public record DrainBroker(int broker, DrainAction action) implements ControllerRequest {}
