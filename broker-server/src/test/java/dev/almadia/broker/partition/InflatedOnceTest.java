// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.WriteOutcome;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Large compressed batches are inflated on the read pool, so its use shows who inflates. */
@Tag("integration")
class InflatedOnceTest {
  @TempDir private Path directory;
  private LiveCluster cluster;
  private LiveBroker leader;
  private LiveBroker forwarder;

  @BeforeEach
  void start() throws Exception {
    cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS);
    cluster.createTopic("t", 1);
    leader = cluster.leaderOf("t", 0);
    forwarder = cluster.broker(cluster.otherThanLeader("t", 0));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void onlyTheForwarderInflatesAndTheLeaderKnowsTheTimestamps() {
    produce(forwarder, 0, 10_000);

    assertThat(forwarder.readPoolUses()).isEqualTo(1);
    assertThat(leader.readPoolUses()).isZero();
    ResolveOffsetsRequest byTime =
        ResolveOffsetsRequest.newBuilder()
            .setTopic("t")
            .setPosition(Position.newBuilder().setTimestampMs(10_000))
            .build();
    assertThat(
            ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(leader.brokerId()))
                .resolveOffsets(byTime)
                .getOffsets(0)
                .getOffset())
        .isEqualTo(9_999);
  }

  @ParameterizedTest
  @CsvSource({"32768, 0", "32769, 1"})
  void recordIdsAreForwardedUpToALimitAndReadAgainAboveIt(int ids, int inflationsAtLeader) {
    cluster.setDedupWindow("t", 600_000);

    produce(forwarder, 0, ids);

    assertThat(leader.readPoolUses()).isEqualTo(inflationsAtLeader);
    PartitionResult again = produce(leader, 777, 778);
    assertThat(again.getOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_DUPLICATE);
    assertThat(again.getFirstOffset()).isEqualTo(777);
  }

  private PartitionResult produce(LiveBroker through, int from, int to) {
    RecordSet.Builder set = RecordSet.newBuilder();
    for (int i = from; i < to; i++) {
      set.addRecords(
          Record.newBuilder().setRecordId(ByteString.copyFromUtf8("id" + i)).setTimestampMs(i + 1));
    }
    byte[] plain = set.build().toByteArray();
    CompressedRecords.Builder records =
        CompressedRecords.newBuilder()
            .setCodec(Codec.CODEC_GZIP)
            .setData(ByteString.copyFrom(Codecs.compress(Codec.CODEC_GZIP, plain, 0, plain.length)))
            .setRecordCount(to - from)
            .setUncompressedBytes(plain.length);
    return ProducerServiceGrpc.newBlockingStub(cluster.channelTo(through.brokerId()))
        .produce(
            ProduceRequest.newBuilder()
                .setTopic("t")
                .setPartition(0)
                .setBatch(RecordBatch.newBuilder().setCompressed(records))
                .build())
        .getResults(0);
  }
}
