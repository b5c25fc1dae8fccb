// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.micrometer;

import dev.almadia.client.Acknowledged;
import dev.almadia.client.ClientTracer;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.Headers;
import dev.almadia.v1.Record;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.concurrent.CompletionStage;

/**
 * Reports each send and each call of a handler as a Micrometer observation, named {@code
 * almadia.send} or {@code almadia.process}. With Micrometer Tracing they become spans, whose
 * context travels in record headers. Thread-safe; clients may share it.
 */
public final class ObservationTracer implements ClientTracer {
  private static final String SYSTEM = "almadia";
  private static final String PARTITION = "messaging.destination.partition.id";
  private static final String OFFSET = "messaging.almadia.offset";

  private final ObservationRegistry registry;

  /** Creates a tracer that reports to this registry. */
  public ObservationTracer(ObservationRegistry registry) {
    this.registry = registry;
  }

  @Override
  public Record send(String topic, Record record, CompletionStage<Acknowledged> result) {
    Record.Builder traced = record.toBuilder();
    Observation observation = startSend(topic, traced);
    var unused =
        result.whenComplete((ack, failure) -> {
          if (failure == null) {
            place(observation, ack.partition(), ack.offset());
          } else {
            observation.error(failure);
          }
          observation.stop();
        });
    return traced.build();
  }

  /** Its sends end at once: a transaction may have millions of records, and only one outcome. */
  @Override
  public TransactionTrace transaction() {
    return new TransactionTrace() {
      @Override
      public Record send(String topic, Record record) {
        Record.Builder traced = record.toBuilder();
        startSend(topic, traced).stop();
        return traced.build();
      }
    };
  }

  private Observation startSend(String topic, Record.Builder record) {
    SenderContext<Record.Builder> context =
        new SenderContext<>(
            (carrier, name, value) -> Headers.set(record, name, value), Kind.PRODUCER);
    context.setCarrier(record);
    context.setRemoteServiceName(SYSTEM);
    return observation("send", topic, context).start();
  }

  @Override
  public Processing process(String group, ConsumedRecord record) {
    ReceiverContext<Record> context = new ReceiverContext<>(Headers::text, Kind.CONSUMER);
    context.setCarrier(record.record());
    context.setRemoteServiceName(SYSTEM);
    Observation observation =
        observation("process", record.topic(), context)
            .lowCardinalityKeyValue("messaging.consumer.group.name", group);
    place(observation, record.partition(), record.offset());
    Observation.Scope scope = observation.start().openScope();
    return new Processing() {
      @Override
      public void failed(Throwable failure) {
        observation.error(failure);
      }

      @Override
      public void close() {
        scope.close();
        observation.stop();
      }
    };
  }

  private Observation observation(String operation, String topic, Observation.Context context) {
    return Observation.createNotStarted(SYSTEM + "." + operation, () -> context, registry)
        .contextualName(operation + " " + topic)
        .lowCardinalityKeyValue("messaging.system", SYSTEM)
        .lowCardinalityKeyValue("messaging.operation.name", operation)
        .lowCardinalityKeyValue("messaging.destination.name", topic);
  }

  private static void place(Observation observation, int partition, long offset) {
    observation
        .highCardinalityKeyValue(PARTITION, String.valueOf(partition))
        .highCardinalityKeyValue(OFFSET, String.valueOf(offset));
  }
}
