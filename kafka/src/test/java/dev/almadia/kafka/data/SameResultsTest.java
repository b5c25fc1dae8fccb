// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same records give the same results, wherever their bytes lie. The tests trim, so they run in
 * order.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class SameResultsTest {
  private static final int ROUNDS = 3;
  private static final int BATCHES = 4;
  private static final int RECORDS = 5;

  /** Each round of writes becomes one segment. The last round has a later term. */
  private static final int SEGMENT = BATCHES * RECORDS;

  private static final int END = ROUNDS * SEGMENT;
  private static final int KEYS = 25;
  private static final long TIME_MS = 1_700_000_000_000L;

  private enum Place {
    LOG,
    SEGMENTS,
    STORE,
    STORE_AFTER_OFF,
    /** As STORE, and its first object is gone. */
    LOST,
    /** As STORE, and nobody reads it before the store goes away. */
    AWAY
  }

  private static final List<Place> ALIKE =
      List.of(Place.LOG, Place.SEGMENTS, Place.STORE, Place.STORE_AFTER_OFF);
  private static final Map<Place, TestTopic> TOPICS = new EnumMap<>(Place.class);

  private static KafkaCluster cluster;
  private static RawClient raw;
  private static Path store;

  private interface Query<T> {
    T at(Place place) throws Exception;
  }

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    store = folder.resolve("store");
    cluster = new KafkaCluster(folder, 1).with("object-store", "file:" + store).startAll();
    for (Place place : Place.values()) {
      var topic =
          new NewTopic(place.name(), 1, (short) 1)
              .configs(Map.of("cleanup.policy", "compact,delete"));
      Uuid id = cluster.admin().createTopics(List.of(topic)).topicId(place.name()).get();
      TOPICS.put(place, new TestTopic(place.name(), id));
      if (isTiered(place)) {
        update(place, TopicConfig.newBuilder().setTiering(Tiering.TIERING_ON), "tiering", false);
        update(
            place,
            TopicConfig.newBuilder().setLocalRetentionTimeMs(1),
            "local_retention_time_ms",
            false);
      }
    }
    cluster.brokers().awaitSettled();
    writeRound(0);
    Path lost = firstObjectOf(Place.LOST);
    writeRound(1);
    awaitEvictions();
    cluster.brokers().stop(1);
    Files.delete(lost);
    cluster.brokers().start(1);
    cluster.brokers().awaitSettled();
    writeRound(2);
    awaitEvictions();
    update(
        Place.STORE_AFTER_OFF,
        TopicConfig.newBuilder().setTiering(Tiering.TIERING_OFF),
        "tiering",
        false);
    raw = cluster.raw(1);
  }

  @AfterAll
  static void stop() throws Exception {
    raw.close();
    cluster.close();
  }

  private static boolean isTiered(Place place) {
    return place != Place.LOG && place != Place.SEGMENTS;
  }

  private static ManagedChannel channel() {
    return cluster.brokers().channel(1);
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(channel());
  }

  private static void writeRound(int round) {
    for (Place place : Place.values()) {
      Random random = new Random(round);
      for (int batch = 0; batch < BATCHES; batch++) {
        RecordBatch.Builder records = RecordBatch.newBuilder();
        for (int number = 0; number < RECORDS; number++) {
          var record =
              records
                  .getRecordsBuilder()
                  .addRecordsBuilder()
                  .setKey(ByteString.copyFromUtf8("key-" + random.nextInt(KEYS)))
                  .setTimestampMs(TIME_MS + round * SEGMENT + random.nextInt(2 * SEGMENT));
          if (random.nextInt(5) > 0) {
            record.setValue(ByteString.copyFromUtf8("v".repeat(100 + random.nextInt(100))));
          }
        }
        TOPICS.get(place).writeByGrpc(channel(), records);
      }
      if (place != Place.LOG) {
        // This rolls and uploads. The records are too young to be removed.
        var request = CompactPartitionRequest.newBuilder().setTopic(place.name()).build();
        topics().compactPartition(request);
      }
    }
  }

  private static Path firstObjectOf(Place place) throws IOException {
    var topic = cluster.brokers().runningBroker(1).image().topic(place.name());
    String folder = String.valueOf(topic.partitions().get(0).raftGroupId());
    try (Stream<Path> all = Files.walk(store)) {
      return all.filter(
              path -> path.getParent().endsWith(folder) && path.toString().endsWith(".segment"))
          .findFirst()
          .orElseThrow();
    }
  }

  private static void awaitEvictions() {
    for (Place place : Place.values()) {
      var request = GetPartitionRequest.newBuilder().setTopic(place.name()).build();
      await()
          .until(
              () -> topics().getPartition(request).getPartition(),
              one ->
                  !isTiered(place)
                      || (one.getUploadedBytes() > 0 && one.getUploadedLocalBytes() == 0));
    }
  }

  private static UpdateTopicResponse update(
      Place place, TopicConfig.Builder config, String field, boolean isDry) {
    return topics()
        .updateTopic(
            UpdateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(place.name()).setConfig(config))
                .setUpdateMask(FieldMask.newBuilder().addPaths("config." + field))
                .setValidateOnly(isDry)
                .build());
  }

  private static TrimPartitionResponse trim(Place place, long offset, boolean isDry) {
    return topics()
        .trimPartition(
            TrimPartitionRequest.newBuilder()
                .setTopic(place.name())
                .setBeforeOffset(offset)
                .setValidateOnly(isDry)
                .build());
  }

  private static RetentionImpact preview(Place place, long records) {
    return update(
            place, TopicConfig.newBuilder().setRetentionRecords(records), "retention_records", true)
        .getRetentionImpact();
  }

  private static long resolve(Place place, Position.Builder position) {
    var request = ResolveOffsetsRequest.newBuilder().setTopic(place.name()).setPosition(position);
    var found =
        ConsumerServiceGrpc.newBlockingStub(channel())
            .resolveOffsets(request.build())
            .getOffsets(0);
    assertThat(found.hasFailure()).isFalse();
    return found.getOffset();
  }

  private static List<Long> listOffsets(Place place, long timestamp) throws IOException {
    var found = TOPICS.get(place).offsetAt(raw, timestamp);
    assertThat(found.errorCode()).isZero();
    return List.of(found.offset(), found.timestamp());
  }

  private static long size(Place place) throws Exception {
    return cluster
        .admin()
        .describeLogDirs(List.of(1))
        .allDescriptions()
        .get()
        .get(1)
        .values()
        .iterator()
        .next()
        .replicaInfos()
        .get(new TopicPartition(place.name(), 0))
        .size();
  }

  private static long lagBytes(Place place, long offset) {
    var groups = GroupServiceGrpc.newBlockingStub(channel());
    var commit = CommitOffsetsRequest.newBuilder().setGroup(place.name());
    commit.addOffsetsBuilder().setOffset(offset).getSourceBuilder().setTopic(place.name());
    groups.commitOffsets(commit.build());
    var request = GetGroupRequest.newBuilder().setGroup(place.name()).setIncludeLag(true);
    return groups.getGroup(request.build()).getGroup().getPartitions(0).getLag().getBytes();
  }

  private static void same(String what, Query<Object> query) throws Exception {
    allGive(query.at(Place.LOG), what, query, ALIKE.subList(1, ALIKE.size()));
  }

  private static void allGive(long expected, String what, Query<Object> query) throws Exception {
    allGive(expected, what, query, ALIKE);
  }

  private static void allGive(Object expected, String what, Query<Object> query, List<Place> places)
      throws Exception {
    for (Place place : places) {
      assertThat(query.at(place)).as("%s in %s", what, place).isEqualTo(expected);
    }
  }

  /** A segment stores a batch without the few bytes that only the log needs. */
  private static void sameBytes(String what, Query<Long> query) throws Exception {
    long inSegments = query.at(Place.SEGMENTS);
    assertThat(List.of(query.at(Place.STORE), query.at(Place.STORE_AFTER_OFF)))
        .as(what)
        .containsOnly(inSegments);
    assertThat(query.at(Place.LOG)).as(what).isCloseTo(inSegments, withinPercentage(3));
  }

  private static void compareQueries() throws Exception {
    sameBytes("size", SameResultsTest::size);
    for (long special : List.of(-1L, -2L, -3L)) {
      same("ListOffsets " + special, place -> listOffsets(place, special));
    }
    for (int number = 0; number <= END; number += 11) {
      long n = number;
      same("ListOffsets " + n, place -> listOffsets(place, TIME_MS + n));
      same("time " + n, place -> resolve(place, Position.newBuilder().setTimestampMs(TIME_MS + n)));
      same("tail " + n, place -> resolve(place, Position.newBuilder().setTailRecords(n)));
      same(
          "trim " + n,
          place -> trim(place, n, true).toBuilder().clearRemovedBytes().clearFreedBytes().build());
      sameBytes("trim " + n, place -> trim(place, n, true).getRemovedBytes());
      same(
          "preview " + n,
          place ->
              preview(place, n + 1).toBuilder()
                  .clearBytes()
                  .clearFreedBytes()
                  .clearPartitions()
                  .build());
      sameBytes("preview " + n, place -> preview(place, n + 1).getBytes());
    }
    for (int number = 0; number < KEYS; number++) {
      var request = GetLatestRequest.newBuilder().setKey(ByteString.copyFromUtf8("key-" + number));
      same(
          "key " + number,
          place ->
              ConsumerServiceGrpc.newBlockingStub(channel())
                  .getLatest(request.setTopic(place.name()).build())
                  .toBuilder()
                  .clearAppendTimeMs()
                  .build());
    }
  }

  private static long endOfLastEpoch(Place place) throws IOException {
    int epoch = TOPICS.get(place).offsetAt(raw, -1).leaderEpoch();
    return TOPICS.get(place).endOfEpoch(raw, epoch - 1, -1).endOffset();
  }

  @Test
  @Order(1)
  void queriesGiveTheSameResults() throws Exception {
    compareQueries();
    sameBytes("lag", place -> lagBytes(place, SEGMENT + 7));
    allGive(2 * SEGMENT, "the end of an epoch", SameResultsTest::endOfLastEpoch);
    allGive(
        0,
        "an epoch before the topic",
        place -> TOPICS.get(place).endOfEpoch(raw, 1, -1).endOffset());
  }

  private static List<Long> tierOffsets(Place place) throws IOException {
    return List.of(
        listOffsets(place, -4).get(0),
        listOffsets(place, -5).get(0),
        listOffsets(place, -6).get(0));
  }

  @Test
  @Order(2)
  void trimsRemoveTheSameRecords() throws Exception {
    allGive(10, "a trim", place -> trim(place, 12, false).getRemovedRecords());
    compareQueries();
    allGive(27, "DeleteRecords", place -> TOPICS.get(place).deleteBefore(raw, 27).lowWatermark());
    compareQueries();
    allGive(18, "a trim", place -> trim(place, 46, false).getRemovedRecords());
    allGive(45, "the end of a trimmed epoch", SameResultsTest::endOfLastEpoch);
  }

  @Test
  @Order(3)
  void kafkasTimestampsOfTieringTellWhereTheBytesLie() throws Exception {
    for (Place place : ALIKE) {
      RecordBatch.Builder records = RecordBatch.newBuilder();
      records.getRecordsBuilder().addRecordsBuilder().setKey(ByteString.EMPTY);
      TOPICS.get(place).writeByGrpc(channel(), records);
      assertThat(tierOffsets(place))
          .as("%s", place)
          .isEqualTo(
              isTiered(place) ? List.of((long) END, END - 1L, (long) END) : List.of(45L, -1L, -1L));
    }
  }

  @Test
  @Order(4)
  void aTrimPassesALostObject() {
    assertThat(trim(Place.LOST, 12, false).getLogStartOffset()).isZero();
    assertThat(trim(Place.LOST, SEGMENT + 7, false).getLogStartOffset())
        .isEqualTo(SEGMENT + RECORDS);
  }

  @Test
  @Order(5)
  void withoutTheStoreARequestIsExactOrSaysThatItCannotBe() throws Exception {
    Files.move(store, store.resolveSibling("away"));

    var refusal =
        catchThrowableOfType(StatusRuntimeException.class, () -> trim(Place.AWAY, 12, false));
    assertThat(Statuses.errorOf(refusal).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE);
    assertThat(preview(Place.AWAY, END - 12).getUnknownPartitionsList()).containsExactly(0);
    assertThat(preview(Place.AWAY, 2 * END).getUnknownPartitionsList()).isEmpty();
    assertThat(trim(Place.AWAY, SEGMENT, false).getRemovedRecords()).isEqualTo(SEGMENT);
    assertThat(TOPICS.get(Place.AWAY).deleteBefore(raw, 27).lowWatermark()).isEqualTo(27);
    assertThat(size(Place.AWAY)).isPositive();
    assertThat(lagBytes(Place.AWAY, 30)).isPositive();
  }
}
