package io.tidemark.controller;

/** An admin request that the controller executes. */
public sealed interface ControllerRequest
        permits CreateTopic, CreateGroupsTopic, AddPartitions, DeleteTopic, AlterTopic, PartitionChanges, DrainBroker {}
