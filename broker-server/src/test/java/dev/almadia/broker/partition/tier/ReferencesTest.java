// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.Tiering;
import io.grpc.Deadline;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restored partition whose first history has copied everything. All manifests count as old. */
class ReferencesTest {
  private static final ObjectKeys KEYS = new ObjectKeys("c");
  private static final long RESTORED = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  private static final long SOURCE = 7;
  private static final String OBJECT = KEYS.folder(SOURCE) + "1-0-1" + ObjectKeys.SEGMENT;

  private ObjectStore store;
  private References references;

  @BeforeEach
  void finishTheFirstHistory(@TempDir Path folder) {
    ObjectStoreConfig config = ObjectStoreConfig.in(folder);
    store = config.address().open();
    references = new References(brokerWith(restoredTopic()), config);
    writeManifest(1, "");
  }

  @Test
  void aSourceGoesWhenManifestAndListHaveCopiedIt() {
    assertThat(references.read(store, Map.of(RESTORED, Set.of())).hasAnyIn(KEYS.folder(SOURCE)))
        .isFalse();
  }

  @Test
  void aListThatWasPutBackHoldsItsSourcesAndNothingElse() {
    Map<Long, Set<String>> listed = Map.of(RESTORED, Set.of(OBJECT));
    var needed = new References.Needed(Set.of(OBJECT), Set.of());

    assertThat(references.read(store, listed)).isEqualTo(needed);
    assertThat(references.readNow(store, listed)).isEqualTo(needed);
  }

  @Test
  void aPartitionWithoutAnAnswerHoldsTheWholeFolder() {
    assertThat(references.read(store, Map.of()).folders()).containsExactly(KEYS.folder(SOURCE));
  }

  @Test
  void aLaterManifestOfTheSecondHistoryHoldsWhatItsListHasCopiedSince() {
    var unused = references.read(store, Map.of(RESTORED, Set.of(OBJECT)));
    writeManifest(2, OBJECT);

    assertThat(references.read(store, Map.of(RESTORED, Set.of())).has(OBJECT)).isTrue();
  }

  private void writeManifest(int epoch, String source) {
    var state = SegmentListState.newBuilder().setVersion(2).setTerm(1);
    state.setLineage(Lineage.EMPTY.with(epoch, 2).state()).getRestoreBuilder().setLast(true);
    state.addSegmentsBuilder().setName("1-0-2").setEndOffset(1).setUploaded(true).setSource(source);
    String name = ObjectKeys.manifestName(new SegmentList(state.build()), epoch);
    Documents.write(store, KEYS.manifests(RESTORED) + name, state.build());
  }

  private static MetadataImage restoredTopic() {
    MetadataImage image = Images.upgraded(Images.formed(1), 3);
    var request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic("restored")
        .setPartitions(1)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON);
    return Images.apply(
        image,
        TopicTiering.restoring(
            TopicCommands.create(image, request.build(), Images.limits(10), 1).value(),
            RestoreSource.newBuilder().setClusterId(KEYS.clusterId()).addGroupIds(SOURCE).build()));
  }

  private static BrokerContext brokerWith(MetadataImage image) {
    return (BrokerContext)
        Proxy.newProxyInstance(
            BrokerContext.class.getClassLoader(),
            new Class<?>[] {BrokerContext.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "image" -> image;
                  case "agingMillis" -> Long.MAX_VALUE;
                  case "deadlineAfter" -> Deadline.after(1, TimeUnit.DAYS);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
