// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The Kafka cluster that a command copies records back to. It uses Kafka's public clients, so no
 * broker may use it. Each failure is an IOException with one line. One thread.
 */
public final class KafkaTarget implements AutoCloseable {
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final int REQUEST_BYTES_MAX = 16 << 20;

  private final Admin admin;
  private final KafkaProducer<byte[], byte[]> producer;
  private final KafkaConsumer<byte[], byte[]> consumer;

  /** Connects, unless the servers belong to another cluster than the mirror's source. */
  public static KafkaTarget open(Mirror mirror, String servers, Map<String, String> settings)
      throws IOException {
    Map<String, String> all = new HashMap<>(settings);
    all.put(ClientSettings.SERVERS, servers);
    // This client also tells a wrong port, at which Kafka's own would run out of memory.
    try (SourceCalls calls =
        new SourceCalls(new SourceClient(mirror, "almadia-copy-back", () -> all))) {
      call(() -> SourceCalls.guarded(calls.metadata(List.of())).get());
    }
    return call(() -> new KafkaTarget(new HashMap<>(all)));
  }

  private KafkaTarget(Map<String, Object> settings) {
    settings.keySet().removeAll(Set.of("group.id", "transactional.id"));
    settings.putAll(
        Map.of(
            "acks",
            "all",
            "enable.idempotence",
            true,
            "max.in.flight.requests.per.connection",
            1,
            "max.request.size",
            REQUEST_BYTES_MAX,
            "allow.auto.create.topics",
            false,
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "none",
            "isolation.level",
            "read_uncommitted",
            "enable.metrics.push",
            false));
    settings.putIfAbsent("batch.size", 256 << 10);
    admin = Admin.create(settings);
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** The end of each partition; empty if there is no such topic. */
  public List<Long> ends(String topic) throws IOException {
    return call(() -> {
      List<TopicPartition> all =
          IntStream.range(0, consumer.partitionsFor(topic, WAIT).size())
              .mapToObj(number -> new TopicPartition(topic, number))
              .toList();
      return all.stream().map(consumer.endOffsets(all, WAIT)::get).toList();
    });
  }

  /** Whether an offset has this record. A topic with LogAppendTime has given it another time. */
  public boolean has(String topic, int partition, long offset, Record record) throws IOException {
    ProducerRecord<byte[], byte[]> wanted = convert(topic, partition, record);
    TopicPartition place = new TopicPartition(topic, partition);
    List<ConsumerRecord<byte[], byte[]>> found =
        call(() -> {
          consumer.assign(List.of(place));
          consumer.seek(place, offset);
          return consumer.poll(WAIT).records(place);
        });
    return found.stream()
        .anyMatch(one ->
            one.offset() == offset
                && Arrays.equals(one.key(), wanted.key())
                && Arrays.equals(one.value(), wanted.value())
                && Arrays.equals(one.headers().toArray(), wanted.headers().toArray())
                && (one.timestamp() == wanted.timestamp()
                    || one.timestampType() == TimestampType.LOG_APPEND_TIME));
  }

  /**
   * Appends records that have their timestamps, and checks that they get the offsets from this one
   * on.
   */
  public void append(String topic, int partition, long firstOffset, List<Record> records)
      throws IOException {
    AtomicReference<String> failure = new AtomicReference<>();
    try {
      for (int i = 0; i < records.size(); i++) {
        long wanted = firstOffset + i;
        var _ =
            producer.send(
                convert(topic, partition, records.get(i)),
                (stored, thrown) -> {
                  if (thrown != null || stored.offset() != wanted) {
                    failure.compareAndSet(
                        null,
                        "the record of offset "
                            + wanted
                            + (thrown != null
                                ? " was not stored: " + thrown.getMessage()
                                : " got offset "
                                    + stored.offset()
                                    + ", so another producer writes there"));
                    // The later records would get wrong offsets.
                    producer.close(Duration.ZERO);
                  }
                });
      }
      producer.flush();
    } catch (IllegalStateException | KafkaException e) {
      failure.compareAndSet(null, String.valueOf(e.getMessage()));
    }
    if (failure.get() != null) {
      throw new IOException(topic + "/" + partition + ": " + failure.get());
    }
  }

  /** The names of the share groups. Only a listing works with every version of Kafka. */
  public List<String> shareGroups() throws IOException {
    return call(() -> admin.listGroups().all().get()).stream()
        .filter(group -> group.protocol().equals("share"))
        .map(group -> group.groupId())
        .toList();
  }

  /** A group's offsets in the partitions of the given ones, in their order; -1 for none. */
  public List<Long> positions(String group, boolean isShared, List<GroupPartition> like)
      throws IOException {
    Map<TopicPartition, Long> found =
        isShared
            ? Maps.transformValues(
                call(() ->
                    admin
                        .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                        .partitionsToOffsetInfo(group)
                        .get()),
                one -> one == null ? -1 : one.startOffset())
            : Maps.transformValues(
                call(() ->
                    admin
                        .listConsumerGroupOffsets(GroupNames.groupIdOf(group))
                        .partitionsToOffsetAndMetadata()
                        .get()),
                one -> one == null ? -1 : one.offset());
    return like.stream().map(one -> found.getOrDefault(placeOf(one), -1L)).toList();
  }

  /** Sets a group's offsets. Returns false if the group has members there, and so keeps its own. */
  public boolean commit(String group, boolean isShared, List<GroupPartition> offsets)
      throws IOException {
    Map<TopicPartition, GroupPartition> all = Maps.uniqueIndex(offsets, KafkaTarget::placeOf);
    var done =
        isShared
            ? admin
                .alterShareGroupOffsets(
                    group, Maps.transformValues(all, GroupPartition::getCommittedOffset))
                .all()
            : admin
                .alterConsumerGroupOffsets(
                    GroupNames.groupIdOf(group),
                    Maps.transformValues(
                        all, one -> new OffsetAndMetadata(one.getCommittedOffset(), one.getNote())))
                .all();
    try {
      return call(() -> done.thenApply(nothing -> true).get());
    } catch (IOException e) {
      if (e.getCause() instanceof UnknownMemberIdException
          || e.getCause() instanceof GroupNotEmptyException) {
        return false;
      }
      throw e;
    }
  }

  private static TopicPartition placeOf(GroupPartition offset) {
    return new TopicPartition(offset.getSource().getTopic(), offset.getSource().getPartition());
  }

  private static ProducerRecord<byte[], byte[]> convert(
      String topic, int partition, Record record) {
    var converted =
        new ProducerRecord<>(
            topic,
            partition,
            Math.max(0, record.getTimestampMs()),
            record.hasKey() ? record.getKey().toByteArray() : null,
            record.hasValue() ? record.getValue().toByteArray() : null);
    for (var header : KafkaBatchWriter.headersOf(record)) {
      ByteString value = KafkaBatchWriter.valueOf(header);
      converted.headers().add(header.getKey(), value == null ? null : value.toByteArray());
    }
    return converted;
  }

  private interface Step<T> {
    T run() throws ExecutionException, InterruptedException;
  }

  private static <T> T call(Step<T> step) throws IOException {
    try {
      return step.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException | KafkaException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(
          cause instanceof BrokerException refusal ? refusal.error().message() : cause.getMessage(),
          cause);
    }
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    consumer.close();
    admin.close(Duration.ZERO);
  }
}
