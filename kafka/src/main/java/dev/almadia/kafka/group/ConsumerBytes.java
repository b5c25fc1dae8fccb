// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import dev.almadia.internal.v1.KafkaPartitions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * Reads and writes the subscriptions and assignments of the protocol type "consumer". It uses
 * version 0, which is a prefix of all later versions. Clients may send any bytes; unreadable ones
 * name no topics.
 */
final class ConsumerBytes {
  private static final short VERSION = 0;

  private ConsumerBytes() {}

  static List<String> topicsOf(byte[] subscription) {
    return read(subscription, in -> new ConsumerProtocolSubscription(in, VERSION).topics());
  }

  static List<KafkaPartitions> partitionsOf(byte[] assignment) {
    return read(
        assignment,
        in ->
            new ConsumerProtocolAssignment(in, VERSION)
                .assignedPartitions().stream()
                    .map(
                        topic ->
                            KafkaPartitions.newBuilder()
                                .setTopic(topic.topic())
                                .addAllPartitions(topic.partitions())
                                .build())
                    .toList());
  }

  private static <T> List<T> read(byte[] bytes, Function<ByteBufferAccessor, List<T>> parse) {
    try {
      return parse.apply(new ByteBufferAccessor(ByteBuffer.wrap(bytes).position(Short.BYTES)));
    } catch (RuntimeException unreadable) {
      return List.of();
    }
  }

  static byte[] subscription(List<String> topics) {
    return MessageUtil.toVersionPrefixedBytes(
        VERSION, new ConsumerProtocolSubscription().setTopics(topics));
  }

  static byte[] assignment(Map<String, List<Integer>> partitionsByTopic) {
    var assignment = new ConsumerProtocolAssignment();
    partitionsByTopic.forEach(
        (topic, partitions) ->
            assignment
                .assignedPartitions()
                .add(
                    new ConsumerProtocolAssignment.TopicPartition()
                        .setTopic(topic)
                        .setPartitions(partitions)));
    return MessageUtil.toVersionPrefixedBytes(VERSION, assignment);
  }
}
