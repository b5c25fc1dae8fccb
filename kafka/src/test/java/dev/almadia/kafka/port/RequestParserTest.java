// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.kafka.RawClient;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No stand-in of the parser may reach a handler. */
class RequestParserTest {
  private static final int ROWS = 70;

  private final Random random = new Random(1);

  @ParameterizedTest
  @EnumSource(
      names = {
        "PRODUCE",
        "OFFSET_FOR_LEADER_EPOCH",
        "JOIN_GROUP",
        "OFFSET_DELETE",
        "CREATE_TOPICS",
        "CREATE_PARTITIONS",
        "ALTER_CONFIGS",
        "INCREMENTAL_ALTER_CONFIGS",
        "DESCRIBE_LOG_DIRS",
        "ELECT_LEADERS",
        "SHARE_FETCH",
        "SHARE_ACKNOWLEDGE",
        "ALTER_SHARE_GROUP_OFFSETS"
      })
  void everyTextAndIdOfALargeRequestArrives(ApiKeys api) {
    for (short version = api.oldestVersion(); version <= api.latestVersion(false); version++) {
      Struct sample = (Struct) sampleOf(api.messageType.requestSchemas()[version], ROWS);
      ByteBuffer body = ByteBuffer.allocate(sample.sizeOf());
      sample.writeTo(body);
      ApiMessage sent = api.messageType.newRequest();
      sent.read(new ByteBufferAccessor(body.flip()), version);
      var header = new RequestHeader(api, version, "client", 1);
      byte[] frame = RawClient.encode(header, sent);

      var parsed = RequestParser.parse(ByteBuffer.wrap(frame), served -> true);

      assertThat(RawClient.encode(header, parsed.body().data()))
          .as("version %d", version)
          .isEqualTo(frame);
    }
  }

  @Test
  @Tag("integration")
  void aPauseOfTheThreadRefusesNoLargeRequest() {
    var request = new DeleteGroupsRequestData().setGroupsNames(Collections.nCopies(10_000, "g"));
    byte[] frame =
        RawClient.encode(new RequestHeader(ApiKeys.DELETE_GROUPS, (short) 2, "client", 1), request);

    var parsed =
        RequestParser.parse(
            ByteBuffer.wrap(frame),
            served -> {
              // The fault under test: longer than a parse may take, as a garbage collection can be.
              Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(1_100));
              return true;
            });

    assertThat(parsed.body().data()).isEqualTo(request);
  }

  /** Sets every field. The outermost arrays have this many rows, and inner ones have two. */
  private Object sampleOf(Type type, int rows) {
    if (type instanceof Schema schema) {
      Struct struct = new Struct(schema);
      for (BoundField field : schema.fields()) {
        struct.set(field, sampleOf(field.def.type, rows));
      }
      return struct;
    }
    if (type.isArray()) {
      return Stream.generate(() -> sampleOf(type.arrayElementType().orElseThrow(), 2))
          .limit(rows)
          .toArray();
    }
    if (type instanceof TaggedFields) {
      return new TreeMap<Integer, Object>();
    }
    return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
      case "STRING" -> "text" + random.nextInt();
      case "UUID" -> new Uuid(1, random.nextLong());
      case "INT64" -> Long.valueOf(random.nextLong());
      case "BOOLEAN" -> Boolean.TRUE;
      case "INT8" -> Byte.valueOf((byte) 1);
      case "INT16" -> Short.valueOf((short) 1);
      case "INT32" -> Integer.valueOf(random.nextInt(1_000));
      case "BYTES" -> ByteBuffer.allocate(1);
      case "RECORDS" -> MemoryRecords.EMPTY;
      default -> throw new AssertionError(type);
    };
  }
}
