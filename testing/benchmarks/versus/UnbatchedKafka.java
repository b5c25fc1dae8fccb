// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Kafka's protocol for {@link Unbatched}. Its arguments are followed by the servers. */
final class UnbatchedKafka implements Unbatched.Protocol {
  private static final short NULL = -1;
  private static final short ALL_REPLICAS = -1;
  private static final int TIMEOUT_MS = 30_000;

  private final byte[] topic;
  private long producerId = -1;
  private short epoch;

  private UnbatchedKafka(String topic) {
    this.topic = topic.getBytes(StandardCharsets.UTF_8);
  }

  public static void main(String[] args) throws Exception {
    List<Integer> ports;
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[5]))) {
      var topic = admin.describeTopics(List.of(args[0])).allTopicNames().get().get(args[0]);
      ports = topic.partitions().stream().map(partition -> partition.leader().port()).toList();
    }
    Unbatched.run(args, ports, () -> new UnbatchedKafka(args[0]));
  }

  /** Writes the header, and the null transactional id with which both requests begin. */
  private static ByteBuffer begin(ByteBuffer out, ApiKeys api, int version) {
    out.putInt(0).putShort(api.id).putShort((short) version).putInt(0).putShort((short) 0);
    return out.putShort(NULL);
  }

  private static void end(ByteBuffer out) {
    out.putInt(0, out.position() - Integer.BYTES);
  }

  @Override
  public void open(ByteBuffer out, int[] partitions) {
    end(begin(out, ApiKeys.INIT_PRODUCER_ID, 1).putInt(TIMEOUT_MS));
  }

  @Override
  public void write(ByteBuffer out, int partition, int sequence, byte[] value) {
    SimpleRecord record = new SimpleRecord(System.currentTimeMillis(), value);
    MemoryRecords batch =
        MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, epoch, sequence, record);
    begin(out, ApiKeys.PRODUCE, 8).putShort(ALL_REPLICAS).putInt(TIMEOUT_MS);
    out.putInt(1).putShort((short) topic.length).put(topic).putInt(1).putInt(partition);
    end(out.putInt(batch.sizeInBytes()).put(batch.buffer()));
  }

  @Override
  public boolean read(ByteBuffer in, ByteBuffer out) {
    if (in.remaining() < Integer.BYTES || in.remaining() < Integer.BYTES + in.getInt(0)) {
      return false;
    }
    in.position(in.limit());
    // Size and correlation id come first; then the throttle time, or one topic and one partition.
    Errors error = Errors.forCode(in.getShort(producerId < 0 ? 12 : 22 + topic.length));
    if (error == Errors.COORDINATOR_LOAD_IN_PROGRESS && producerId < 0) {
      open(out, new int[0]);
      return false;
    }
    error.maybeThrow();
    if (producerId < 0) {
      producerId = in.getLong(14);
      epoch = in.getShort(22);
    }
    return true;
  }
}
