// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.kafka.TestPort;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.port.KafkaPort;
import dev.almadia.v1.Mirror;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A port without a broker gives a source's unusual answers. */
class SourceAnswersTest {
  private static final int MIB = 1 << 20;

  private final List<Integer> askedBytes = new CopyOnWriteArrayList<>();
  private KafkaPort port;
  private SourceCalls calls;

  private void serve(Api api) throws IOException {
    var metadata = new MetadataResponseData().setClusterId("01234567-89ab-4def-8123-456789abcdef");
    metadata.brokers().add(new MetadataResponseData.MetadataResponseBroker());
    port =
        TestPort.start(
            List.of(
                api,
                Api.forAnyPrincipal(
                    MetadataRequestData.class, (context, request) -> completedFuture(metadata))));
    calls =
        new SourceCalls(
            new SourceClient(
                Mirror.getDefaultInstance(),
                "source",
                () -> Map.of("bootstrap.servers", "127.0.0.1:" + port.port())));
  }

  private void serveFetches(FetchResponseData... answers) throws IOException {
    serve(
        Api.forAnyPrincipal(
            FetchRequestData.class,
            (context, request) -> {
              askedBytes.add(request.maxBytes());
              return completedFuture(answers[askedBytes.size() - 1]);
            }));
  }

  private static FetchResponseData served() {
    var partition = new FetchResponseData.PartitionData().setRecords(MemoryRecords.EMPTY);
    return new FetchResponseData()
        .setResponses(
            List.of(
                new FetchResponseData.FetchableTopicResponse()
                    .setTopic("t")
                    .setPartitions(List.of(partition))));
  }

  private Fetched fetch(SourceReads reads, int waitMs) throws Exception {
    var partition = new SourcePartition("t", "", 0, "127.0.0.1:" + port.port(), 0);
    return reads.fetch(List.of(new MirrorSource.Read(partition, 0)), MIB, waitMs).get().get(0);
  }

  @AfterEach
  void stop() {
    calls.close();
    port.close();
  }

  @Test
  void aFetchThatAQuotaHasEmptiedIsRepeated() throws Exception {
    serveFetches(new FetchResponseData().setThrottleTimeMs(1), served());

    assertThat(fetch(new SourceReads(calls), 0)).isInstanceOf(Fetched.Records.class);
    assertThat(askedBytes).containsExactly(MIB, MIB / 4);
  }

  @Test
  void aLongPauseShrinksFetchesForAWhileAndDelaysNoOtherCall() throws Exception {
    serveFetches(served().setThrottleTimeMs(80_000), served(), served());
    SourceReads reads = new SourceReads(calls);

    fetch(reads, 0);
    calls.metadata(null).get();
    fetch(reads, 1);
    fetch(reads, 1);

    assertThat(askedBytes).containsExactly(MIB, 64 << 10, 66 << 10);
  }

  @Test
  void aKafkaWithAClusterIdLikeOursIsKafka() throws Exception {
    serveFetches();
    var versions = new ApiVersionsResponseData().setFinalizedFeaturesEpoch(9);
    versions
        .apiKeys()
        .add(new ApiVersionsResponseData.ApiVersion().setApiKey(ApiKeys.ALTER_REPLICA_LOG_DIRS.id));

    assertThat(AlmadiaCalls.kindOf(versions)).isEqualTo(MirrorSource.Kind.KAFKA);
  }

  @Test
  void anAlmadiaBelowLevelFiveIsRefusedWithTheRemedy() throws Exception {
    serveFetches();
    var versions = new ApiVersionsResponseData();

    for (long epoch : new long[] {-1, 3, 4}) {
      assertThatThrownBy(() -> AlmadiaCalls.kindOf(versions.setFinalizedFeaturesEpoch(epoch)))
          .hasMessageContainingAll("upgrade it to 0.6.0 or later", "upgrade finish");
    }
    assertThat(AlmadiaCalls.kindOf(versions.setFinalizedFeaturesEpoch(5)))
        .isEqualTo(MirrorSource.Kind.ALMADIA);
  }

  @Test
  void aMirrorStillRecognizesAnAlmadiaThatServesMovesBetweenDisks() throws Exception {
    serve(
        Api.forAnyPrincipal(
            AlterReplicaLogDirsRequestData.class,
            (context, request) -> completedFuture(new AlterReplicaLogDirsResponseData())));

    assertThat(new AlmadiaCalls(calls).kind().get()).isEqualTo(MirrorSource.Kind.ALMADIA);
  }
}
