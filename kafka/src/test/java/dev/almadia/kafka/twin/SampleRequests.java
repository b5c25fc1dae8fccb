// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Builds a valid request of any API and version from its schema. It names the round's topic, group
 * and transactional id, and each of its lists has one row.
 */
final class SampleRequests {
  /** Stands for an empty list. */
  private static final Object[] NONE = {};

  /** By {@code field} or {@code Api.field}. Other fields are null if they may be, or else zero. */
  private final Map<String, Object> values = new HashMap<>();

  SampleRequests(Round.Topic topic, String group, String transactionalId, String otherUser) {
    put(topic.name(), "name topic topic_name topic_names subscribed_topic_names");
    put(topic.name(), "resource_name resource_name_filter");
    put(topic.id(), "topic_id");
    put(Uuid.ZERO_UUID, "Metadata.topic_id DeleteTopics.topic_id");
    put(group, "group_id group_ids groups groups_names key coordinator_keys");
    // A group has one protocol, so each protocol gets its own.
    put(group + "-consumer", "ConsumerGroupHeartbeat.group_id ConsumerGroupDescribe.group_ids");
    put(group + "-share", "ShareGroupHeartbeat.group_id ShareGroupDescribe.group_ids");
    put(group + "-share", "ShareFetch.group_id ShareAcknowledge.group_id");
    put(group + "-idle", "AlterShareGroupOffsets.group_id DeleteShareGroupOffsets.group_id");
    put(group + "-idle", "DescribeShareGroupOffsets.group_id");
    put(transactionalId, "transactional_id transactional_ids v3_and_below_transactional_id");
    put(null, "Produce.transactional_id configuration_keys replicas cursor");
    put(null, "CreatePartitions.assignments OffsetFetch.member_id");
    put("AAAAAAAAAAAAAAAAAAAABw", "member_id");
    put("", "OffsetCommit.member_id TxnOffsetCommit.member_id");
    put("consumer", "protocol_type");
    put("__cluster_metadata", "DescribeQuorum.topic_name");
    put("User:" + otherUser, "principal principal_filter");
    put(otherUser, "entity_name principal_name");
    put("User", "principal_type");
    put("user", "entity_type");
    put("*", "host");
    put(NONE, "forgotten_topics_data assignments configs acknowledgement_batches upsertions ops");
    put(NONE, "components states_filter types_filter state_filters producer_id_filters");
    put(NONE, "ConsumerGroupHeartbeat.topic_partitions resource_types");
    put(true, "validate_only include_authorized_operations include_topic_authorized_operations");
    put(true, "include_cluster_authorized_operations");
    put(-1, "acks replica_id session_epoch current_leader_epoch last_fetched_epoch timestamp");
    put(-1, "generation_id generation_id_or_member_epoch retention_time_ms duration_filter");
    put(-1, "InitProducerId.producer_id InitProducerId.producer_epoch OffsetFetch.member_epoch");
    put(1, "num_partitions replication_factor mechanism endpoint_type max_records batch_size");
    put(2, "resource_type resource_type_filter count");
    put(3, "resource_pattern_type pattern_type_filter operation permission_type");
    put(99, "broker_id response_partition_limit");
    put(30_000, "timeout_ms session_timeout_ms rebalance_timeout_ms transaction_timeout_ms");
    put(30_000, "max_bytes partition_max_bytes");
    put(RecordRequests.plain(0), "records");
  }

  /** Sets the value of fields, whose names are separated by spaces. */
  SampleRequests put(Object value, String fields) {
    Stream.of(fields.split(" ")).forEach(field -> values.put(field, value));
    return this;
  }

  ApiMessage of(ApiKeys api, short version) {
    Struct struct = struct(api, api.messageType.requestSchemas()[version]);
    ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
    struct.writeTo(bytes);
    ApiMessage request = api.messageType.newRequest();
    request.read(new ByteBufferAccessor(bytes.flip()), version);
    return request;
  }

  private Struct struct(ApiKeys api, Schema schema) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) {
      String own = api.name + "." + field.def.name;
      struct.set(field, value(api, values.containsKey(own) ? own : field.def.name, field.def.type));
    }
    return struct;
  }

  private Object value(ApiKeys api, String name, Type type) {
    Object given = values.get(name);
    if (given == NONE || (given == null && values.containsKey(name))) {
      return given;
    }
    if (type.isArray()) {
      return new Object[] {value(api, name, type.arrayElementType().orElseThrow())};
    }
    if (type instanceof Schema schema) {
      return struct(api, schema);
    }
    if (type instanceof TaggedFields) {
      return new TreeMap<>();
    }
    int number = given instanceof Integer known ? known : 0;
    return switch (type.toString()) {
      case "INT8" -> Byte.valueOf((byte) number);
      case "INT16" -> Short.valueOf((short) number);
      case "INT32" -> Integer.valueOf(number);
      case "INT64" -> Long.valueOf(number);
      case "BOOLEAN" -> given != null;
      case "UUID" -> given == null ? Uuid.ZERO_UUID : given;
      case "STRING", "COMPACT_STRING" -> given == null ? "" : given;
      case "BYTES", "COMPACT_BYTES" -> ByteBuffer.allocate(0);
      default -> given;
    };
  }
}
