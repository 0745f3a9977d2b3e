package io.tidemark.controller;

import java.util.Optional;
import java.util.UUID;

/** A request to delete a topic. If an id is given, a recreated topic with the same name is not deleted. */
public record DeleteTopic(String topic, Optional<UUID> topicId) implements ControllerRequest {}
