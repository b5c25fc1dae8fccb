// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.kafka.api.KeyedRows;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.protocol.Readable;

/**
 * Reads CreateTopics in linear time. Its assignments are keyed by partition number, and {@link
 * RequestParser} has no stand-ins for those: old versions write the lengths of arrays in the same
 * form. So this reads the rows itself, and {@link KeyedRows} fills the collections.
 */
record CreateTopicsReader(Readable input, short version) {
  /** From this version on, lengths are varints and rows end with tagged fields. */
  private static final short FLEXIBLE_VERSION = 5;

  /** Throws a RuntimeException if the request is malformed. */
  CreateTopicsRequestData read() {
    var request = new CreateTopicsRequestData();
    KeyedRows.fillByName(
        request.topics(), readRows(this::readTopic), CreatableTopic::name, CreatableTopic::setName);
    request.setTimeoutMs(input.readInt()).setValidateOnly(input.readByte() != 0);
    skipTaggedFields();
    return request;
  }

  private CreatableTopic readTopic() {
    int nameBytes = isFlexible() ? input.readUnsignedVarint() - 1 : input.readShort();
    var topic =
        new CreatableTopic()
            .setName(input.readString(checked(nameBytes, Short.MAX_VALUE)))
            .setNumPartitions(input.readInt())
            .setReplicationFactor(input.readShort());
    KeyedRows.fillByNumber(
        topic.assignments(),
        readRows(() -> new CreatableReplicaAssignment(input, version)),
        CreatableReplicaAssignment::partitionIndex,
        CreatableReplicaAssignment::setPartitionIndex);
    KeyedRows.fillByName(
        topic.configs(),
        readRows(() -> new CreatableTopicConfig(input, version)),
        CreatableTopicConfig::name,
        CreatableTopicConfig::setName);
    skipTaggedFields();
    return topic;
  }

  private <R> List<R> readRows(Supplier<R> readRow) {
    int count = isFlexible() ? input.readUnsignedVarint() - 1 : input.readInt();
    List<R> rows = new ArrayList<>();
    for (int left = checked(count, input.remaining()); left > 0; left--) {
      rows.add(readRow.get());
    }
    return rows;
  }

  private void skipTaggedFields() {
    for (int left = isFlexible() ? input.readUnsignedVarint() : 0; left > 0; left--) {
      int unusedTag = input.readUnsignedVarint();
      input.readArray(input.readUnsignedVarint());
    }
  }

  private boolean isFlexible() {
    return version >= FLEXIBLE_VERSION;
  }

  private static int checked(int length, int lengthMax) {
    if (length < 0 || length > lengthMax) {
      throw new IllegalArgumentException("a length of " + length);
    }
    return length;
  }
}
