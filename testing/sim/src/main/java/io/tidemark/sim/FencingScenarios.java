package io.tidemark.sim;

import static io.tidemark.sim.GroupScenarios.ask;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;
import static io.tidemark.sim.TransactionWorkload.output;

import io.tidemark.sim.KafkaStyleProducer.Recovery;
import io.tidemark.wire.TransactionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Producers of each kind whose transactions time out, whose coordinator loses records, or that are replaced. */
final class FencingScenarios {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    // The producer learns of the abort from its commit, from its next write, or not at all.
    void shouldContinueAfterATimeoutOrAnOperatorsAbort(Scenario scenario) {
        Script script = new Script(scenario);
        for (SimProducer producer : script.eachKind()) {
            script.open(producer);
            script.timeOut();
            demand("T-01", !script.succeeds(producer.commit()), "a transaction does not commit after its timeout");
            script.abortAndCommitNext(producer);

            script.open(producer);
            ask(scenario, new TransactionRequest.Abort(producer.id));
            scenario.runFor(SECOND_NS);
            // If the write began another transaction, the commit would lack the first record.
            if (script.succeeds(producer.write(output(1)))) {
                script.succeeds(producer.commit());
            } else {
                script.abortAndCommitNext(producer);
            }

            script.open(producer);
            script.timeOut();
            script.abortAndCommitNext(producer);
        }
        script.finish();
    }

    // The successor starts after the timeout, and before or after its predecessor has acknowledged that.
    void shouldNotReturnAnEpochToAReplacedProducer(Scenario scenario) {
        Script script = new Script(scenario);
        for (boolean acknowledgesFirst : List.of(false, true)) {
            for (SimProducer replaced : script.eachKind()) {
                script.open(replaced);
                script.timeOut();
                if (acknowledgesFirst) {
                    script.succeeds(replaced.abort());
                }
                SimProducer successor = script.kafka(replaced.id, Recovery.SAME_EPOCH);
                Checks.assertTrue(script.succeeds(successor.begin()));

                script.commits(replaced, 2);
                demand("T-05", replaced.fencing.hasFailed(), "a replaced producer fails fatally");
                script.abortAndCommitNext(successor);
            }
        }
        script.finish();
    }

    // The first restore loses the ids, the second their later epochs, and the third their later producer ids.
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldContinueAfterTheCoordinatorHasLostRecords(Scenario scenario) {
        Script script = new Script(scenario);
        SimBroker broker = scenario.cluster.broker(1);
        List<SimProducer> producers = script.eachKind();
        Path copy = script.backUp(broker);
        for (int round = 0; round < 3; round++) {
            producers.forEach(script::open);
            script.restore(broker, copy);
            copy = script.backUp(broker);
            for (SimProducer producer : producers) {
                script.succeeds(producer.commit());
                demand("T-04", script.commits(producer, 3), producer.name + " commits after the loss");
            }
            if (round == 0) {
                copy = script.backUp(broker);
                for (SimProducer producer : producers) {
                    script.open(producer);
                    script.timeOut();
                    script.succeeds(producer.commit());
                    script.abortAndCommitNext(producer);
                }
            }
        }
        script.finish();
    }

    // The coordinator loses the start of a transaction, and so its last outcome is the commit of the one before.
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldNotConfirmALostTransactionWithAnEarlierCommit(Scenario scenario) {
        Script script = new Script(scenario);
        SimBroker broker = scenario.cluster.broker(1);
        List<SimProducer> producers = script.eachKind();
        producers.forEach(script::abortAndCommitNext);
        Path copy = script.backUp(broker);
        producers.forEach(script::open);
        script.restore(broker, copy);

        for (SimProducer producer : producers) {
            demand("T-01", !script.succeeds(producer.commit()), producer.name + " is told of its lost transaction");
            demand("T-04", script.commits(producer, 2), producer.name + " commits after the loss");
        }
        script.finish();
    }

    // A replicated partition keeps a record and loses its abort marker. The record must not join the next transaction.
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldResumeWithoutTheRecordsOfALostTransaction(Scenario scenario) {
        Script script = new Script(scenario);
        SimBroker broker = scenario.cluster.broker(1);
        SimProducer producer = script.kafka("js", Recovery.SAME_EPOCH);
        script.abortAndCommitNext(producer);
        script.open(producer);
        broker.writeBack(output(0).toString());
        Checks.assertTrue(script.succeeds(producer.abort()));
        scenario.runFor(SECOND_NS);
        scenario.powerOff(broker);
        script.restartAfterALoss(broker);

        Checks.assertTrue(script.succeeds(producer.begin()));
        demand("T-01", !script.succeeds(producer.write(output(0))), "a write does not continue the lost transaction");
        script.abortAndCommitNext(producer);
        script.finish();
    }

    // The record is stored, but its reply is lost, and the retry comes after the timeout.
    void shouldNotMistakeTheNextTransactionsRecordForADuplicate(Scenario scenario) {
        Script script = new Script(scenario);
        SimProducer producer = script.kafka("reuser", Recovery.SAME_EPOCH);
        script.open(producer);
        long end = script.workload.logEnd(output(0));
        var write = producer.write(output(0));
        producer.wakeAll();
        scenario.stepUntil("the append", () -> script.workload.logEnd(output(0)) > end);
        producer.pause(2 * TIMEOUT.toNanos());
        scenario.resetClient(script.workload.leaderOf(output(0)));
        Checks.assertFalse(script.succeeds(write));

        demand("T-04", script.commits(producer, 2), "the producer commits again");
        script.finish();
    }

    /** Producers whose steps a scenario waits for. */
    static final class Script {
        final TransactionWorkload workload;
        private final Scenario scenario;
        private final List<SimProducer> started = new ArrayList<>();

        Script(Scenario scenario) {
            this.scenario = scenario;
            workload = new TransactionWorkload(scenario.cluster);
        }

        /** Starts a producer of each kind, with ids of their own. */
        List<SimProducer> eachKind() {
            return List.of(
                    start(new TransactionClient(workload, "native" + started.size(), TIMEOUT)),
                    kafka("java" + started.size(), Recovery.INIT),
                    kafka("js" + started.size(), Recovery.SAME_EPOCH));
        }

        SimProducer kafka(String id, Recovery recovery) {
            return start(new KafkaStyleProducer(workload, id, TIMEOUT, recovery));
        }

        private SimProducer start(SimProducer producer) {
            started.add(producer);
            scenario.await("the topics", producer::knowsTopics);
            return producer;
        }

        /** Begins a transaction with an acknowledged record. */
        void open(SimProducer producer) {
            demand("T-04", opens(producer), producer.name + " begins a transaction");
        }

        private boolean opens(SimProducer producer) {
            return succeeds(producer.begin()) && succeeds(producer.write(output(0)));
        }

        void timeOut() {
            scenario.runFor(TIMEOUT.toNanos() + SECOND_NS);
        }

        /** Copies a running broker's files, once they include the logs of the coordinators. */
        Path backUp(SimBroker broker) {
            ask(scenario, new TransactionRequest.DescribeTransaction("any"));
            scenario.runFor(2 * SECOND_NS);
            broker.writeBack();
            return broker.backUp();
        }

        /** Makes the coordinators lose records, which a power failure cannot do. */
        void restore(SimBroker broker, Path copy) {
            scenario.kill(broker);
            scenario.cluster.oracle().onDirectoryReplaced(broker);
            broker.restore(copy);
            restartAfterALoss(broker);
        }

        void restartAfterALoss(SimBroker broker) {
            scenario.restart(broker);
            scenario.runFor(5 * SECOND_NS);
            Checks.assertTrue(scenario.cluster.hasDeclaredLoss());
        }

        void abortAndCommitNext(SimProducer producer) {
            demand("T-04", commits(producer, 1), producer.name + " commits its next transaction");
        }

        /** Aborts and tries another transaction, until one commits or the producer has failed fatally. */
        boolean commits(SimProducer producer, int attempts) {
            for (int attempt = 0; attempt < attempts && !producer.fencing.hasFailed(); attempt++) {
                boolean hasEnded =
                        producer.transaction.state == TransactionRules.State.COMMITTED || succeeds(producer.abort());
                if (hasEnded && opens(producer) && succeeds(producer.commit())) {
                    return true;
                }
            }
            return false;
        }

        boolean succeeds(CompletableFuture<Boolean> step) {
            scenario.await("a step of the producer", step::isDone);
            return !step.isCompletedExceptionally();
        }

        void finish() {
            started.forEach(SimProducer::kill);
            workload.finish();
        }
    }
}
