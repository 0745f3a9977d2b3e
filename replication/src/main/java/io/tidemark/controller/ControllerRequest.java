package io.tidemark.controller;

/** A change of the cluster that somebody asks the controller for. */
public sealed interface ControllerRequest permits CreateTopic, AddPartitions, DeleteTopic, AlterTopic, PartitionChanges {}
