// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.recovery;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.tiering.Operator;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Position;
import java.util.ArrayList;
import java.util.List;

/** Topics with one and two replicas on each broker, and what must be left of them after a loss. */
final class SmallPartitions {
  private static final String GROUP = "readers-of-small";

  private final SimCluster cluster;
  private final Caller caller;
  private final Calls calls;
  private final List<Written> written = new ArrayList<>();

  /** A partition before the loss; {@code committed} is 0 if the group has not committed. */
  private record Written(
      String topic, int partition, List<Integer> brokers, long end, long committed) {
    @Override
    public String toString() {
      return topic
          + "/"
          + partition
          + " on "
          + brokers
          + " with end "
          + end
          + " and commit "
          + committed;
    }
  }

  SmallPartitions(SimCluster cluster, Caller caller, Calls calls) {
    this.cluster = cluster;
    this.caller = caller;
    this.calls = calls;
  }

  void fill() {
    List<Integer> all = cluster.deployed();
    for (int replicas = 1; replicas <= 2; replicas++) {
      String topic = "small-" + replicas;
      List<List<Integer>> places = new ArrayList<>();
      for (int first = 0; first < all.size(); first++) {
        places.add(List.of(all.get(first), all.get((first + 1) % all.size())).subList(0, replicas));
      }
      var _ = calls.createTopic(topic, places);
      for (int partition = 0; partition < places.size(); partition++) {
        fill(topic, partition, places.get(partition));
      }
    }
  }

  private void fill(String topic, int partition, List<Integer> brokers) {
    long end = 0;
    for (int left = caller.random().between(1, 4); left > 0; left--) {
      end = write(topic, partition) + 1;
    }
    long committed = caller.random().pick(List.of(0L, end - 1, end, end));
    if (committed > 0) {
      CommitOffsetsRequest.Builder commit = CommitOffsetsRequest.newBuilder().setGroup(GROUP);
      commit
          .addOffsetsBuilder()
          .setOffset(committed)
          .getSourceBuilder()
          .setTopic(topic)
          .setPartition(partition);
      calls.await(
          "an offset can be committed",
          () ->
              calls
                  .once(GroupServiceGrpc.getCommitOffsetsMethod(), commit.build())
                  .filter(done -> done.getResultsList().stream().noneMatch(one -> one.hasFailure()))
                  .isPresent());
    }
    written.add(new Written(topic, partition, brokers, end, committed));
  }

  private long write(String topic, int partition) {
    return calls.write(Operator.write(topic, partition, "k"));
  }

  /**
   * Checks each partition after the recovery.
   *
   * @param knowsEnds whether a surviving broker must have heard of all ends
   * @param knowsCommits whether the committed offsets have survived
   */
  void check(List<Integer> lost, boolean knowsEnds, boolean knowsCommits) {
    for (Written one : written) {
      long next = write(one.topic(), one.partition());
      FetchRequest.Builder fetch =
          FetchRequest.newBuilder().setTopic(one.topic()).setPartition(one.partition());
      fetch.setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()));
      FetchResponse read =
          calls.answer(
              "each partition can be read", ConsumerServiceGrpc.getFetchMethod(), fetch.build());
      long first = read.getBatchesCount() == 0 ? -1 : read.getBatches(0).getFirstOffset();
      String seen =
          one + " has offsets from " + first + " to " + next + " after the loss of " + lost;
      if (lost.containsAll(one.brokers())) {
        long known = knowsEnds ? one.end() : knowsCommits ? one.committed() : 0;
        calls.check(first >= known, "G3", "known offsets are not given again", seen);
        calls.check(
            first == read.getLogStartOffset() && first <= one.end(),
            "G3",
            "an empty partition starts at a known offset",
            seen);
        caller
            .world()
            .counts()
            .add("small partition", first > 0 ? "starts above 0" : "starts at 0");
      } else {
        calls.check(
            first == 0 && next >= one.end(),
            "G1",
            "a partition with a survivor keeps its records",
            seen);
      }
    }
  }
}
