// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.internal.v1.ForwardedScan;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Deadline;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * When a leader trusts a forwarder's scan. The batch cannot be inflated, so a leader that tries
 * answers MALFORMED_RECORDS.
 */
@Tag("integration")
class ForwardedScanTest {
  private static final String INFLATED = "MALFORMED_RECORDS";
  private static final String APPENDED = "appended";
  private static final ByteString DATA = ByteString.copyFromUtf8("this is not gzip");

  @TempDir private static Path folder;
  private static TestCluster cluster;
  private static ManagedChannel internal;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
    internal =
        PeerChannels.open(
            new Endpoint("127.0.0.1", cluster.internalPort(1)),
            InsecureChannelCredentials.create());
    create("t", TopicConfig.newBuilder());
    create("ids", TopicConfig.newBuilder().setDedupWindowMs(60_000));
    create(
        "plain", TopicConfig.newBuilder().setCompression(TopicCompression.TOPIC_COMPRESSION_NONE));
  }

  @AfterAll
  static void stop() {
    internal.shutdownNow();
    cluster.close();
  }

  @Test
  void trustsAScanOnlyOnTheInternalPortUnderTheMessageChecksum() {
    assertThat(forward(request())).isEqualTo(APPENDED);
    assertThat(send(internal, request())).isEqualTo(INFLATED);
    assertThat(send(checksummed(cluster.channel(1)), request())).isEqualTo(INFLATED);
  }

  @Test
  void inflatesForAnOlderForwarderOrAnIncompleteRequest() {
    assertThat(forward(request().clearScan())).isEqualTo(INFLATED);
    assertThat(forward(request().setScan(scan().setFeatureLevel(FeatureLevels.NEWEST - 1))))
        .isEqualTo(INFLATED);
    assertThat(forward(request().clearPartition())).isEqualTo(INFLATED);
    assertThat(forward(request().setBatch(batch(100).clearCrc32C()))).isEqualTo(INFLATED);
  }

  @Test
  void alwaysChecksChecksumAndBounds() {
    assertThat(forward(request().setBatch(batch(100).setCrc32C(1))))
        .as("the forwarder is told to send it again")
        .isEqualTo("NO_LEADER");
    assertThat(forward(request().setBatch(batch(2 << 20)))).isEqualTo("BATCH_TOO_LARGE");
    assertThat(forward(request().setBatch(batch(100).setRecordCount(3))))
        .isEqualTo("COUNT_MISMATCH");
    assertThat(forward(request().setTopic("plain"))).isEqualTo("CODEC_NOT_ALLOWED");
  }

  @Test
  void inflatesIfNeededRecordIdsAreMissingOrDoNotFit() {
    for (ForwardedScan.Builder unusable :
        List.of(scan().clearIdsRead(), ids(2), ids(-1), ids(1, 1), ids(0).clearIdDigests())) {
      assertThat(forward(request().setTopic("ids").setScan(unusable))).isEqualTo(INFLATED);
    }
    assertThat(forward(request().setTopic("ids").setScan(ids(0, 1)))).isEqualTo(APPENDED);
  }

  private static void create(String topic, TopicConfig.Builder config) {
    TopicServiceGrpc.newBlockingStub(cluster.channel(1))
        .createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(1).setConfig(config))
                .build());
    // A client's read waits for the leader; a forwarded call does not.
    ConsumerServiceGrpc.newBlockingStub(cluster.channel(1))
        .fetch(
            FetchRequest.newBuilder()
                .setTopic(topic)
                .setPosition(Position.newBuilder().setOffset(0))
                .build());
  }

  private static ForwardedScan.Builder scan() {
    return ForwardedScan.newBuilder().setIdsRead(true).setFeatureLevel(FeatureLevels.NEWEST);
  }

  private static ForwardedScan.Builder ids(int... positions) {
    ForwardedScan.Builder scan = scan();
    for (int position : positions) {
      scan.addIdPositions(position).addIdDigests(position).addIdDigests(position);
    }
    return scan;
  }

  private static OpaqueRecordBatch.Builder batch(int uncompressedBytes) {
    CompressedRecords records =
        CompressedRecords.newBuilder()
            .setCodec(Codec.CODEC_GZIP)
            .setData(DATA)
            .setRecordCount(2)
            .setUncompressedBytes(uncompressedBytes)
            .build();
    return OpaqueRecordBatch.newBuilder()
        .setCompressed(records.toByteString())
        .setRecordCount(2)
        .setCrc32C(ByteSlice.of(DATA.toByteArray()).crc32c());
  }

  private static OpaqueProduceRequest.Builder request() {
    return OpaqueProduceRequest.newBuilder()
        .setTopic("t")
        .setPartition(0)
        .setBatch(batch(100))
        .setScan(scan());
  }

  private static ManagedChannel checksummed(ManagedChannel channel) {
    return new ChecksumChannel(channel, () -> {});
  }

  private static String forward(OpaqueProduceRequest.Builder request) {
    return send(checksummed(internal), request);
  }

  private static String send(ManagedChannel channel, OpaqueProduceRequest.Builder request) {
    return new Forwarder(2, Deadline.getSystemTicker(), id -> channel)
        .unary(
            Forwarder.Destination.of(1).onBehalfOf(Caller.ANONYMOUS),
            DataMethods.PRODUCE,
            request.build(),
            Forwarder.Effect.WRITE,
            null)
        .handle(
            (answer, thrown) -> thrown == null ? APPENDED : Failures.nameOf(Async.errorOf(thrown)))
        .join();
  }
}
