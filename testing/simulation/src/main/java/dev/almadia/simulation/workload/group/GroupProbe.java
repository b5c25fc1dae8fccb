// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks consumer groups on a healed cluster: one member gets all partitions, two share them, a
 * handover loses nothing, and a leaving member hands over immediately. Meanwhile the members work
 * through a backlog, which must not delay a handover or count as a stall. A failed step ends the
 * probe.
 */
public final class GroupProbe {
  private static final String TOPIC = "fresh-groups";
  private static final int PARTITIONS = 4;
  private static final int REPLICAS_MAX = 3;
  private static final long DEADLINE_MILLIS = 5_000;

  /** A change of members takes milliseconds; with tiny limits and slow disks some seconds. */
  private static final long SETTLED_MILLIS_MAX = 15_000;

  private static final long LOOK_MILLIS = 50;

  /** All of the backlog takes longer than a change of members may. */
  private static final int BACKLOG_RECORDS = 200;

  private static final long RECORD_MILLIS = 100;
  private static final long STALL_LIMIT_MILLIS = 10_000;

  private final Caller caller;
  private final List<Integer> brokers;
  private boolean done;

  /**
   * Creates the probe.
   *
   * @param brokers healthy ones
   */
  public GroupProbe(Caller caller, List<Integer> brokers) {
    this.caller = caller;
    this.brokers = List.copyOf(brokers);
  }

  public boolean isDone() {
    return done;
  }

  private int broker() {
    return caller.random().pick(brokers);
  }

  public void start() {
    Topic wanted =
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setPartitions(PARTITIONS)
            .setReplicationFactor(Math.min(REPLICAS_MAX, caller.world().activeBrokers()))
            .build();
    caller.<TopicServiceGrpc.TopicServiceStub, CreateTopicResponse>call(
        new Caller.Ask("CreateTopic", broker(), DEADLINE_MILLIS, false),
        TopicServiceGrpc::newStub,
        (stub, out) ->
            stub.createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build(), out),
        response -> writeBacklog(),
        problem -> done = true);
  }

  private void writeBacklog() {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(TOPIC);
    for (int number = 0; number < BACKLOG_RECORDS; number++) {
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setKey(ByteString.copyFromUtf8("k" + number));
    }
    caller.call(
        ProducerServiceGrpc.getProduceMethod(),
        request.build(),
        new Caller.Ask("Produce", broker(), DEADLINE_MILLIS, false),
        response -> joinOne(),
        problem -> joinOne());
  }

  private void joinOne() {
    Member one = new Member("one");
    await("one member has all partitions", () -> one.has(PARTITIONS), one, () -> joinOther(one));
  }

  private void joinOther(Member one) {
    Member other = new Member("other");
    await(
        "two members share the partitions",
        () -> one.has(PARTITIONS / 2) && other.has(PARTITIONS / 2),
        one,
        () -> {
          other.call.leave();
          await(
              "who leaves hands over at once",
              () -> one.has(PARTITIONS),
              one,
              () -> {
                one.call.leave();
                done = true;
              });
        });
  }

  private void await(String rule, BooleanSupplier holds, Member one, Runnable next) {
    look(rule, holds, one, next, caller.world().nowNanos() + SETTLED_MILLIS_MAX * 1_000_000);
  }

  private void look(
      String rule, BooleanSupplier holds, Member one, Runnable next, long untilNanos) {
    if (holds.getAsBoolean()) {
      next.run();
    } else if (one.isOver) {
      done = true;
    } else if (caller.world().nowNanos() >= untilNanos) {
      String text = "not after " + SETTLED_MILLIS_MAX + " ms; the first one has " + one.sessions;
      caller.world().responseChecks().broken("G11", rule, text);
      done = true;
    } else {
      var _ =
          caller.process().afterMillis(LOOK_MILLIS, () -> look(rule, holds, one, next, untilNanos));
    }
  }

  /** A member that answers its messages one after the other. */
  private final class Member implements ConsumeCall.Listener {
    private final ConsumeCall call = new ConsumeCall(caller, broker(), 0, this);
    private final SortedSet<Long> sessions = new TreeSet<>();
    private final Deque<ConsumeResponse> unanswered = new ArrayDeque<>();
    private boolean isOver;

    private Member(String id) {
      call.open(
          ConsumeOpen.newBuilder()
              .setGroup(TOPIC)
              .setMemberId(id)
              .addTopics(TOPIC)
              .setProgressIntervalMs(1_000)
              .setStallLimitMs(STALL_LIMIT_MILLIS)
              .build());
      call.grant(ConsumeCredit.newBuilder().setBytes(1 << 20));
    }

    private boolean has(int count) {
      return sessions.size() == count;
    }

    @Override
    public void received(ConsumeResponse message, String where) {
      if (message.hasAssigned()) {
        sessions.add(message.getAssigned().getPartitionSessionId());
      } else if (message.hasRecords() || message.hasRevoking()) {
        unanswered.add(message);
        if (unanswered.size() == 1) {
          work();
        }
      } else if (message.hasRevoked()) {
        sessions.remove(message.getRevoked().getPartitionSessionId());
        if (message.getRevoked().getLost()) {
          caller
              .world()
              .responseChecks()
              .broken("G8", "who lets a partition go is waited for", where + ": " + message);
        }
      }
    }

    private void work() {
      long millis = RECORD_MILLIS * unanswered.element().getRecords().getChargedRecords();
      var _ = caller.process().afterMillis(millis, this::answer);
    }

    private void answer() {
      ConsumeResponse message = unanswered.remove();
      if (message.hasRevoking()) {
        call.letGo(message.getRevoking().getPartitionSessionId());
      } else {
        call.finish(message.getRecords());
      }
      if (!unanswered.isEmpty()) {
        work();
      }
    }

    @Override
    public void ended(@Nullable CallError problem) {
      isOver = true;
      if (problem != null
          && problem.is("MEMBER_FENCED")
          && "stalled".equals(problem.metadata().get("cause"))) {
        caller
            .world()
            .responseChecks()
            .broken("G8", "a steady member is not stalled", problem.toString());
      }
    }
  }
}
