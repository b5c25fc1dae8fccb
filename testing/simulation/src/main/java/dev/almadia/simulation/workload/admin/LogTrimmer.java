// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.admin;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.history.Admin;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;

/** Makes leaders trim their logs, as retention does. Any applied entry may be removed. */
public final class LogTrimmer implements WorkloadClient {
  private final Caller caller;
  private final SimCluster cluster;
  private final Pace pace;
  private final long session;

  /**
   * Creates the client.
   *
   * @param pauseMillis between two cuts, on average
   */
  public LogTrimmer(Caller caller, SimCluster cluster, long pauseMillis) {
    this.caller = caller;
    this.cluster = cluster;
    this.pace = new Pace(caller, pauseMillis, this::cut);
    this.session = caller.world().newSession();
  }

  @Override
  public void start() {
    pace.start();
  }

  @Override
  public void stop() {
    // It waits for nothing.
  }

  @Override
  public boolean isIdle() {
    return true;
  }

  private void cut() {
    KnownTopic topic = caller.world().topics().pick(caller.random());
    TopicImage image = topic == null ? null : cluster.image().topic(topic.name());
    if (topic == null || image == null || image.topicId() != topic.topicId()) {
      return;
    }
    int partition = caller.random().below(topic.partitions());
    long groupId = image.partitions().get(partition).raftGroupId();
    for (SimBroker broker : cluster.brokers()) {
      RunningBroker running = broker.running();
      GroupView view = running == null ? null : running.node().view(groupId);
      StoredGroup stored = broker.disk().find(groupId);
      if (running != null && view != null && stored != null && view.role() == Role.LEADER) {
        cut(topic, partition, running, view, stored);
      }
    }
  }

  private void cut(
      KnownTopic topic, int partition, RunningBroker leader, GroupView view, StoredGroup stored) {
    long last = Math.min(view.appliedIndex(), stored.lastIndex());
    if (last < stored.firstIndex()) {
      return;
    }
    long index = caller.random().between(stored.firstIndex(), last);
    long beforeOffset = stored.entry(index).nextOffset();
    // It has no answer, so it stays open in the history: from now on these may be gone.
    var _ =
        caller
            .world()
            .recorder()
            .begin(
                caller.client(),
                session,
                call -> Admin.trim(call, topic.partition(partition), beforeOffset));
    leader.node().advanceLogStart(view.groupId(), index);
  }
}
