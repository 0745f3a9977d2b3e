package io.tidemark.controller;

/** A request to create the internal topic of consumer groups, unless it exists. */
public record CreateGroupsTopic(int minIsr) implements ControllerRequest {}
