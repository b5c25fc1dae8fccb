// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import java.nio.file.Path;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class LargeEntryReadTest {
  private static final int RECORDS = 500;
  private static final int RECORD_BYTES = 1000;

  @Test
  void smallFetchesLoadALargeEntryOnce(@TempDir Path directory) throws Exception {
    try (LiveCluster cluster = new LiveCluster(directory, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("t", 1);
      for (int i = 0; i < 4; i++) {
        produce(cluster, 0);
      }

      cluster.restartWithoutTailCache(1);
      LiveBroker leader = cluster.leaderOf("t", 0);
      long before = leader.storeReadBytes();

      for (long offset = 0; offset < RECORDS; ) {
        FetchRequest request =
            FetchRequest.newBuilder()
                .setTopic("t")
                .setMaxBytes(20_000)
                .setPosition(Position.newBuilder().setOffset(offset))
                .build();
        offset =
            ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(1))
                .fetch(request)
                .getNextOffset();
      }

      // The last fetch also looks at the next entry.
      assertThat(leader.storeReadBytes() - before)
          .isBetween((long) RECORDS * RECORD_BYTES, 3L * RECORDS * RECORD_BYTES);
    }
  }

  /** A partition's share of the buffer is an eighth of its entry; all entries are 64 MB. */
  @Test
  void aSubscriptionOfManyPartitionsDoesNotLoadAnEntryForEachPiece(@TempDir Path directory)
      throws Exception {
    int partitions = 128;
    try (LiveCluster cluster = new LiveCluster(directory, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("t", partitions);
      for (int partition = 0; partition < partitions; partition++) {
        produce(cluster, partition);
      }
      cluster.restartWithoutTailCache(1);
      IntStream.range(0, partitions).forEach(partition -> cluster.leaderOf("t", partition));
      long before = cluster.broker(1).storeReadBytes();

      long[] nextOffsets = new long[partitions];
      ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(1))
          .subscribe(
              SubscribeRequest.newBuilder()
                  .setTopic("t")
                  .addAllPartitions(IntStream.range(0, partitions).boxed().toList())
                  .addAllStartOffsets(Collections.nCopies(partitions, 0L))
                  .addAllStopOffsets(Collections.nCopies(partitions, (long) RECORDS))
                  .build())
          .forEachRemaining(message -> {
            int partition = message.getRecords().getPartition();
            for (StoredBatch batch : message.getRecords().getBatchesList()) {
              assertThat(batch.getFirstOffset()).isEqualTo(nextOffsets[partition]);
              nextOffsets[partition] += batch.getRecords().getRecordsCount();
            }
          });

      assertThat(nextOffsets).containsOnly(RECORDS);
      long bytes = (long) partitions * RECORDS * RECORD_BYTES;

      assertThat(cluster.broker(1).storeReadBytes() - before).isBetween(bytes, 3 * bytes);
    }
  }

  private static void produce(LiveCluster cluster, int partition) {
    Record record =
        Record.newBuilder().setValue(ByteString.copyFrom(new byte[RECORD_BYTES])).build();
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setRecords(RecordSet.newBuilder().addAllRecords(Collections.nCopies(RECORDS, record)));
    var unused =
        ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
            .produce(
                ProduceRequest.newBuilder()
                    .setTopic("t")
                    .setPartition(partition)
                    .setBatch(batch)
                    .build());
  }
}
