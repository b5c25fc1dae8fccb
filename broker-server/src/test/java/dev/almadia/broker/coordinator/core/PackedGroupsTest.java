// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.sun.management.ThreadMXBean;
import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.RemoveGroupMember;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedGroupsTest {
  private static final long NOW_MS = 1_800_000_000_000L;

  private final Random random = new Random(1);
  private final Map<Resource, Long> counted = new EnumMap<>(Resource.class);
  private final Capacity capacity =
      new Capacity() {
        @Override
        public void add(Resource resource, String owner, long amount) {
          counted.merge(resource, amount, Long::sum);
        }
      };
  private final ToyCoordinator toy = new ToyCoordinator();
  private long index = 50_000_000;

  @Test
  void packedOffsetsBehaveLikeAMapOfRecords() {
    GroupOffsets offsets = new GroupOffsets();
    Map<PartitionKey, PartitionRecord> twin = new TreeMap<>();
    for (int step = 0; step < 5_000; step++) {
      PartitionRecord record = randomRecord();
      PartitionKey key = PartitionKey.of(record.getSource());
      assertThat(offsets.get(key)).isEqualTo(twin.get(key));
      // Phases of removals empty whole blocks and topics.
      if (random.nextInt(10) < (step / 1_000 % 2 == 0 ? 2 : 10)) {
        offsets.remove(key);
        twin.remove(key);
      } else {
        offsets.put(record);
        twin.put(key, record);
      }
      assertThat(offsets.hasTopic(key.topicId()))
          .isEqualTo(twin.keySet().stream().anyMatch(one -> one.topicId() == key.topicId()));
      if (step % 50 == 0) {
        GroupOffsets restored = GroupOffsets.of(List.copyOf(twin.values()));
        assertThat(offsets.all()).isEqualTo(List.copyOf(twin.values())).isEqualTo(restored.all());
        assertThat(List.of(offsets.bytes(), offsets.heapBytes(), offsets.uncommittedCount()))
            .isEqualTo(
                List.of(restored.bytes(), restored.heapBytes(), restored.uncommittedCount()));
      }
    }
  }

  @Test
  void aCheckpointHasEveryFieldOfEveryOffset() throws InvalidProtocolBufferException {
    GroupStore store = new GroupStore();
    GroupsState.Builder expected = GroupsState.newBuilder();
    for (int number = 100; number < 300; number++) {
      GroupRecord.Builder group = GroupRecord.newBuilder().setGroup("g" + number).setOwner("shop");
      Map<PartitionKey, PartitionRecord> records = new TreeMap<>();
      Stream.generate(this::randomRecord)
          .filter(GroupOffsets::isStored)
          .limit(random.nextInt(100))
          .forEach(record -> records.put(PartitionKey.of(record.getSource()), record));
      expected.addGroups(group.addAllPartitions(records.values()));
      store.put(new ConsumerGroup(group.build(), store::nextSessionId));
      store.settle(group.getGroup());
    }

    byte[] checkpoint = store.checkpoint(GroupsState.newBuilder().setLastSessionId(7).build());

    assertThat(GroupsState.parseFrom(checkpoint)).isEqualTo(expected.setLastSessionId(7).build());
  }

  /**
   * With a message for each offset, a large coordinator pauses its shard past the election timeout.
   */
  @Test
  void aCheckpointAllocatesLittleMoreThanItsOwnBytes() {
    ConsumerGroupTable table = new ConsumerGroupTable(capacity);
    for (int n = 0; n < 100; n++) {
      GroupCommand.Builder command = commit("run-" + n, 200);
      command
          .getCommitBuilder()
          .getOffsetsBuilderList()
          .forEach(offset -> offset.setNote("n".repeat(512)));
      table.change(++index, command.build());
    }
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    long bytes = table.store().checkpoint(table.state()).length;

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isBetween(bytes, 2 * bytes);
  }

  private PartitionRecord randomRecord() {
    PartitionRecord.Builder record = PartitionRecord.newBuilder().setCommitTimeMs(number());
    record
        .getSourceBuilder()
        .setTopicId(random.nextInt(2))
        .setTopic(List.of("", "orders", "größe").get(random.nextInt(3)))
        .setPartition(random.nextInt(70));
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    List<Runnable> fields =
        List.of(
            () -> record.setCommittedOffset(number()),
            () -> record.setNegativeOffset(number()),
            () -> record.setLeaderEpoch((int) number()),
            () -> record.setCopiedRound(number()),
            () -> record.setNote("é".repeat(random.nextInt(200))),
            () -> record.setUnknownFields(unknown),
            () -> record.getSourceBuilder().setUnknownFields(unknown));
    fields.stream().filter(field -> random.nextInt(3) == 0).forEach(Runnable::run);
    return record.build();
  }

  private long number() {
    long[] numbers = {0, 1, -1, Long.MIN_VALUE, Long.MAX_VALUE, Integer.MIN_VALUE, NOW_MS};
    return numbers[random.nextInt(numbers.length)];
  }

  @Test
  void aGroupIsPackedWhileItHasNoMembersAndKeepsItsHistory() {
    long epoch = toy.join("a");
    toy.assign("a");
    toy.commit("a", epoch, ToyCoordinator.offset(0, toy.sessionOf(0), 7));
    assertThat(toy.machine.groups().unpacked()).hasSize(1);

    toy.remove("a", "stalled");

    assertThat(toy.machine.groups().unpacked()).isEmpty();
    assertThat(toy.partition(0).getCommittedOffset()).isEqualTo(7);
    assertThat(toy.machine.table().fencingCause(ToyCoordinator.GROUP, "a", epoch))
        .isEqualTo("stalled");
  }

  @Test
  void aCheckpointHasTheBytesOfOneMessageWithSortedGroups() throws InvalidProtocolBufferException {
    toy.join("a");
    toy.assign("a");
    List.of("z", "a").forEach(name -> toy.apply(commit(name, 40).build()));
    byte[] checkpoint = toy.machine.checkpoint();
    GroupsState state = GroupsState.parseFrom(checkpoint);

    assertThat(state.toByteArray()).isEqualTo(checkpoint);
    assertThat(toy.restart(checkpoint).machine.checkpoint()).isEqualTo(checkpoint);
    GroupsState twice = state.toBuilder().addGroups(state.getGroups(2)).build();
    assertThat(toy.machine.canRestore(twice.toByteArray())).isFalse();
  }

  @Test
  void aListingOfRecentGroupsHasThoseInUseAndTheNewestOthers() {
    toy.join("a");
    toy.apply(commit("flink", 1).build());
    toy.timeMs += 120_000;
    toy.apply(commit("flink", 2).build());
    for (int n = 0; n <= GroupStore.RECENT_MIN; n++) {
      toy.timeMs++;
      toy.apply(commit("run-" + n, 1).build());
    }

    assertThat(names(ReadGroupsRequest.newBuilder().setRecentAtMs(toy.timeMs)))
        .contains(ToyCoordinator.GROUP, "flink", "run-1")
        .doesNotContain("run-0");
    assertThat(names(ReadGroupsRequest.newBuilder().setAfter("run-19").setFilter("2").setLimit(2)))
        .containsExactly("run-192", "run-2");
  }

  private List<String> names(ReadGroupsRequest.Builder request) {
    return toy.machine.summaries(request.build()).stream().map(GroupRecord::getGroup).toList();
  }

  @Test
  void offsetsThatMakeTheCheckpointLargeCountWithTheirSizeInIt() {
    ConsumerGroupTable table = new ConsumerGroupTable(capacity);
    for (int n = 0; n < 10; n++) {
      GroupCommand.Builder command = commit("run-" + n, 10_000);
      command
          .getCommitBuilder()
          .getOffsetsBuilderList()
          .forEach(offset -> offset.getSourceBuilder().setTopic("t".repeat(249)));
      table.change(++index, command.build());
    }

    assertThat(counted.get(Resource.GROUP_BYTES))
        .isGreaterThan(table.bytes() - GroupUsage.FREE_CHECKPOINT_BYTES);
  }

  /** The measurement has a JVM of its own, because other tests leave threads that use the heap. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("integration")
  void anIdleGroupWith32OffsetsTakesAndCountsAbout600Bytes(boolean hadMember) throws Exception {
    Process measurement =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                // By default, a full collection leaves some garbage in place.
                "-XX:MarkSweepDeadRatio=0",
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                PackedGroupsTest.class.getName(),
                String.valueOf(hadMember))
            .redirectErrorStream(true)
            .start();
    String output = new String(measurement.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(measurement.waitFor()).as(output).isZero();
  }

  public static void main(String[] arguments) {
    new PackedGroupsTest().measureIdleGroups(Boolean.parseBoolean(arguments[0]));
  }

  /** Five years of 50 groups a day are 91,250. A fifth of them shows what each takes. */
  private void measureIdleGroups(boolean hadMember) {
    int groups = 18_000;
    List<ConsumerGroupTable> tables = new ArrayList<>();
    addGroup(new ConsumerGroupTable(), hadMember);
    counted.clear();
    long before = liveBytes();
    for (int n = 0; n < groups; n++) {
      if (n % 6_000 == 0) {
        tables.add(new ConsumerGroupTable(capacity));
      }
      addGroup(tables.get(tables.size() - 1), hadMember);
    }
    long takes = (liveBytes() - before) / groups;
    long counts = counted.getOrDefault(Resource.GROUP_BYTES, 0L) / groups;

    assertThat(tables).allMatch(table -> table.size() == 6_000);
    assertThat(takes).isBetween(counts * 2 / 3, Math.min(600, counts));
    assertThat(counts).isLessThan(700);
    assertThat(counted.get(Resource.MEMBER_BYTES)).isZero();
  }

  private void addGroup(ConsumerGroupTable table, boolean hadMember) {
    String name = "run-" + new UUID(random.nextLong(), random.nextLong());
    GroupCommand.Builder commit = commit(name, 32).setTimeMs(NOW_MS).setOwner("shop");
    table.change(++index, commit.build());
    if (hadMember) {
      String member = new UUID(random.nextLong(), random.nextLong()).toString();
      GroupCommand.Builder other = commit.setRemembersTopics(true);
      table.change(++index, other.setJoin(ToyCoordinator.reader(member, "orders")).build());
      var left = RemoveGroupMember.newBuilder().setMemberId(member).setCause("left");
      table.change(++index, other.setRemove(left).build());
    }
  }

  private static long liveBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private GroupCommand.Builder commit(String group, int partitions) {
    GroupCommand.Builder command = GroupCommand.newBuilder().setGroup(group);
    for (int n = 0; n < partitions; n++) {
      command
          .getCommitBuilder()
          .addOffsets(ToyCoordinator.offset(n, 0, random.nextInt(100_000_000)));
    }
    return command;
  }
}
