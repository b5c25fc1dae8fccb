// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.combined;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.history.Outcome;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;

/**
 * Writes single batches, and transactions across topics. Some lack their schema. In the end, the
 * committed logs must have what each answer said.
 */
final class AuditedWriter {
  private static final long CALL_MILLIS = 3_000;
  private static final int RECORDS = 2;

  private record Part(WorkloadTopic topic, int partition, ByteString value, TopicImage before) {}

  private record Write(List<Part> parts, Outcome outcome) {}

  private final Caller caller;
  private final SimRandom random;
  private final List<WorkloadTopic> topics = new ArrayList<>();
  private final List<Write> writes = new ArrayList<>();
  private int begun;
  private int values;

  AuditedWriter(Caller caller) {
    this.caller = caller;
    this.random = caller.random();
  }

  void add(WorkloadTopic topic) {
    topics.add(topic);
    new Pace(caller, 500, () -> write(topic)).start();
  }

  boolean isIdle() {
    return writes.size() == begun;
  }

  private void write(WorkloadTopic topic) {
    if (topic.isResting()) {
      return;
    }
    begun++;
    Part first = partOf(topic);
    boolean isValid = !topic.allows(Trait.SCHEMAS) || random.chance(0.7);
    if (!topic.allows(Trait.TRANSACTIONS) || random.chance(0.3)) {
      send(
          ProducerServiceGrpc.getProduceMethod(),
          ProduceRequest.newBuilder()
              .setTopic(topic.name())
              .setPartition(first.partition)
              .setBatch(batchOf(first, isValid))
              .build(),
          List.of(first),
          isValid);
      return;
    }
    List<Part> parts =
        List.of(
            first,
            partOf(
                random.pick(
                    topics.stream()
                        .filter(one -> one.allows(Trait.TRANSACTIONS) && !one.isResting())
                        .toList())));
    var request = ProduceAtomicRequest.newBuilder();
    for (Part part : parts) {
      request
          .addPartsBuilder()
          .setTopic(part.topic.name())
          .setPartition(part.partition)
          .setBatch(batchOf(part, isValid || !part.equals(first)));
    }
    send(TransactionServiceGrpc.getProduceAtomicMethod(), request.build(), parts, isValid);
  }

  private Part partOf(WorkloadTopic topic) {
    return new Part(
        topic,
        random.below(topic.image().partitions().size()),
        ByteString.copyFromUtf8("audited-" + ++values),
        topic.image());
  }

  private RecordBatch.Builder batchOf(Part part, boolean isValid) {
    RecordBatch.Builder batch = RecordBatch.newBuilder();
    for (int i = 0; i < RECORDS; i++) {
      Record.Builder record =
          Record.newBuilder()
              .setKey(ByteString.copyFromUtf8("key-" + random.below(12)))
              .setValue(part.value);
      batch
          .getRecordsBuilder()
          .addRecords(isValid || i == 0 ? part.topic.withSchema(record) : record);
    }
    return batch;
  }

  /** Only the first part can be invalid. */
  private <Q, R> void send(
      MethodDescriptor<Q, R> method, Q request, List<Part> parts, boolean isValid) {
    Part first = parts.get(0);
    int broker = caller.broker();
    RunningBroker life = first.topic.cluster().broker(broker).running();
    boolean mustRefuse =
        !isValid
            && TopicSchemas.isChecked(first.before.config())
            && life != null
            && life.image().revision() >= first.before.revision();
    caller.call(
        method,
        request,
        new Caller.Ask(String.valueOf(method.getBareMethodName()), broker, CALL_MILLIS, false),
        answer -> {
          if (mustRefuse
              && first.topic.image().revision() == first.before.revision()
              && Objects.equals(life, first.topic.cluster().broker(broker).running())) {
            broken("G17", "a checked topic refuses a record without a schema", first, "is stored");
          }
          ended(parts, Outcome.APPLIED);
        },
        problem -> {
          first.topic.noteIf(problem.is("SCHEMA_MISMATCH"), Trait.SCHEMAS);
          if (isValid && problem.is("SCHEMA_MISMATCH")) {
            broken("G17", "a checked topic takes a registered schema", first, problem.toString());
          }
          ended(parts, problem.outcome());
        });
  }

  private void ended(List<Part> parts, Outcome outcome) {
    writes.add(new Write(parts, outcome));
    caller.world().counts().add("audited write", outcome);
  }

  /** No transaction may be unfinished. */
  void judge() {
    for (Write write : writes) {
      boolean isStored =
          write.outcome == Outcome.UNKNOWN
              ? !offsetsOf(write.parts.get(0)).isEmpty()
              : write.outcome == Outcome.APPLIED;
      for (Part part : write.parts) {
        List<Long> offsets = offsetsOf(part);
        boolean isWhole =
            offsets.size() == RECORDS && offsets.get(RECORDS - 1) - offsets.get(0) == RECORDS - 1;
        if (isStored ? !isWhole : !offsets.isEmpty()) {
          broken(
              write.parts.size() > 1 ? "G9" : "G7",
              "a write is stored whole or not at all, as its answer says",
              part,
              "is " + write.outcome + ", and at " + offsets);
        }
      }
    }
  }

  private static List<Long> offsetsOf(Part part) {
    RecordLedger log = part.topic.log(part.partition).records();
    return LongStream.range(0, log.endOffset())
        .filter(offset -> log.at(offset).record().getValue().equals(part.value))
        .boxed()
        .toList();
  }

  private void broken(String guarantee, String rule, Part part, String text) {
    caller
        .world()
        .responseChecks()
        .broken(
            guarantee,
            rule,
            part.value.toStringUtf8()
                + " for "
                + part.topic.name()
                + "/"
                + part.partition
                + " "
                + text);
  }
}
