// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.cluster.core.SetAsideDecision;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.net.SimChannel;
import dev.almadia.storage.StoreRepair;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What happens to a machine whose journal is damaged: its broker asks the others and sets its data
 * aside by the production rules, or its operator repairs it.
 */
public final class DamagedStart {
  private static final long TURN_MILLIS = 500;
  private static final int TURNS_MIN = 6;
  private static final int TURNS_MAX = 40;

  private final SimCluster cluster;
  private final SimBroker machine;

  /** The damaged disk. Another fault may take it out meanwhile, and bring it back later. */
  private final SimDisk disk;

  private final SimProcess process;
  private final SetAsideDecision decision;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<AskClusterResponse> answers = new ArrayList<>();

  private DamagedStart(SimCluster cluster, SimBroker machine) {
    this.cluster = cluster;
    this.machine = machine;
    this.disk = machine.disk();
    this.process = cluster.newClient();
    this.decision =
        new SetAsideDecision(machine.id(), machine.disk().clusterId(), "/simulated", TURNS_MIN);
    for (int other : cluster.deployed()) {
      if (other != machine.id()) {
        channels.add(new SimChannel(cluster.world().network(), process, other, Hosts.INTERNAL));
      }
    }
  }

  /**
   * Damages the journal of a broker that is down, and lets it ask. If the others cannot replace it
   * in time, the damage is taken back, because the run must end with all data.
   */
  public static void ask(SimCluster cluster, int brokerId) {
    SimBroker machine = cluster.broker(brokerId);
    cluster.world().trace().add(brokerId, "finds its journal damaged");
    machine.disk().damageLog();
    new DamagedStart(cluster, machine).turn(0);
  }

  /** Repairs the journal of a broker that is down; all since the backup is lost. */
  public static void repair(SimCluster cluster, int brokerId, SimDisk.Backup intact) {
    SimDisk disk = cluster.broker(brokerId).disk();
    cluster
        .world()
        .trace()
        .add(brokerId, "is repaired, without its last {} rounds", disk.roundsSince(intact));
    disk.repairLog(intact, StoreRepair.SKIPPED_ROUNDS);
    RepairNote.repaired(new DiskIdentity(disk));
  }

  private void turn(int turn) {
    decision.hear(answers);
    answers.clear();
    if (decision.maySetAside() || turn == TURNS_MAX || !isOnDamagedDisk()) {
      end();
      return;
    }
    AskClusterRequest question =
        AskClusterRequest.newBuilder()
            .setBrokerId(machine.id())
            .setIncarnation(machine.disk().incarnation())
            .setPutBack(true)
            .setObstacle(decision.obstacle("journal damaged", ""))
            .build();
    for (ManagedChannel channel : channels) {
      BrokerServiceGrpc.newStub(channel)
          .withDeadline(
              Deadline.after(
                  TURN_MILLIS - 1,
                  TimeUnit.MILLISECONDS,
                  cluster.world().network().hostOf(process).ticker()))
          .askCluster(question, new Answer());
    }
    var _ = process.afterMillis(TURN_MILLIS, () -> turn(turn + 1));
  }

  private boolean isOnDamagedDisk() {
    return disk.equals(machine.disk()) && disk.isLogDamaged();
  }

  private void end() {
    channels.forEach(ManagedChannel::shutdownNow);
    if (decision.maySetAside() && isOnDamagedDisk()) {
      cluster.world().trace().add(machine.id(), "sets its data aside");
      disk.wipe();
    } else {
      cluster.world().trace().note(machine.id(), "keeps its data:", decision.advice());
      disk.mendLog();
    }
  }

  private final class Answer implements StreamObserver<AskClusterResponse> {
    @Override
    public void onNext(AskClusterResponse answer) {
      answers.add(answer);
    }

    @Override
    public void onError(Throwable thrown) {
      // A broker that does not answer counts as down.
    }

    @Override
    public void onCompleted() {
      // The next turn takes the answer.
    }
  }
}
