// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaPartitions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * Reads and writes the subscriptions and assignments of the protocol type "consumer". It uses
 * version 0, which is a prefix of all later versions. Clients may send any bytes; unreadable ones
 * name no topics.
 *
 * <p>An instance reads the bytes of one request. Kafka's own parser has no bound, and takes
 * quadratic time if a topic is repeated.
 */
final class ConsumerBytes {
  private static final short VERSION = 0;

  /** Most topics and partitions read from one request. Three bytes can become a string of fifty. */
  private static final int ITEMS_MAX = 250_000;

  private int itemsLeft = ITEMS_MAX;

  List<String> topicsOf(byte[] subscription) {
    return read(subscription, ConsumerBytes::readString);
  }

  /**
   * From version 1 on, a subscription has the owned partitions after its topics and its user data.
   */
  List<KafkaPartitions> ownedOf(byte[] subscription) {
    try {
      var in = new ByteBufferAccessor(ByteBuffer.wrap(subscription));
      short version = in.readShort();
      List<String> _ = readArray(in, ConsumerBytes::readString);
      int userDataBytes = Math.max(0, in.readInt());
      in.buffer().position(in.buffer().position() + userDataBytes);
      return version == 0 ? List.of() : readArray(in, this::readPartitions);
    } catch (RuntimeException unreadable) {
      return List.of();
    }
  }

  List<KafkaPartitions> partitionsOf(byte[] assignment) {
    return read(assignment, this::readPartitions);
  }

  private KafkaPartitions readPartitions(ByteBufferAccessor in) {
    return KafkaPartitions.newBuilder()
        .setTopic(readString(in))
        .addAllPartitions(readArray(in, ByteBufferAccessor::readInt))
        .build();
  }

  /** The bytes of an assignment, also of one that the coordinator has made. */
  static byte[] dataOf(KafkaAssignment assignment) {
    if (!assignment.getData().isEmpty()) {
      return assignment.getData().toByteArray();
    }
    Map<String, List<Integer>> partitions = new LinkedHashMap<>();
    assignment
        .getTopicsList()
        .forEach(topic -> partitions.put(topic.getTopic(), topic.getPartitionsList()));
    return assignment(partitions);
  }

  private <T> List<T> read(byte[] bytes, Function<ByteBufferAccessor, T> item) {
    try {
      return readArray(new ByteBufferAccessor(ByteBuffer.wrap(bytes).position(Short.BYTES)), item);
    } catch (RuntimeException unreadable) {
      return List.of();
    }
  }

  private <T> List<T> readArray(ByteBufferAccessor in, Function<ByteBufferAccessor, T> item) {
    int count = Objects.checkIndex(in.readInt(), itemsLeft + 1);
    itemsLeft -= count;
    List<T> items = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      items.add(item.apply(in));
    }
    return items;
  }

  private static String readString(ByteBufferAccessor in) {
    return in.readString(in.readShort());
  }

  static byte[] subscription(List<String> topics) {
    return MessageUtil.toVersionPrefixedBytes(
        VERSION, new ConsumerProtocolSubscription().setTopics(topics));
  }

  static byte[] assignment(Map<String, List<Integer>> partitionsByTopic) {
    var assignment = new ConsumerProtocolAssignment();
    partitionsByTopic.forEach((topic, partitions) ->
        assignment
            .assignedPartitions()
            .add(
                new ConsumerProtocolAssignment.TopicPartition()
                    .setTopic(topic)
                    .setPartitions(partitions)));
    return MessageUtil.toVersionPrefixedBytes(VERSION, assignment);
  }
}
