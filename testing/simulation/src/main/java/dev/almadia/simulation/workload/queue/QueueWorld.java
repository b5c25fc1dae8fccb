// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import dev.almadia.history.Outcome;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.check.QueueTableChecks;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the clients of the queues share, and how they call and record. */
final class QueueWorld {
  static final String DELIVER_AT = "almadia-deliver-at";
  static final long RETRY_MILLIS = 100;

  private static final long PATIENT_MILLIS = 7_000;
  private static final List<Long> DEADLINES_MILLIS =
      List.of(150L, 700L, 2_000L, 2_000L, 2_000L, PATIENT_MILLIS);

  /** A queue group on the topic of jobs. */
  record Group(String name, QueueConfig config, boolean isReset) {
    /** A reset begins a new queue, which the history knows by a new name. */
    String queue(long queueId) {
      return name + "#" + queueId;
    }
  }

  /** One queue of the history. */
  record Lane(Group group, String queue, int partition) {}

  final ClientWorld clients;
  final QueueOptions options;

  /** Null if the brokers are real. */
  final @Nullable SimCluster cluster;

  /** The topic of dead letters, and of what the workers' transactions write. */
  final String results;

  final List<Group> groups = new ArrayList<>();

  /** The start offsets. Those of queues that were reset again do not matter. */
  final Map<Lane, Long> lanes = new LinkedHashMap<>();

  /** The topic with the partitions that it certainly has. */
  KnownTopic jobs = new KnownTopic(Topic.getDefaultInstance());

  /** Empty until the cluster is healed. */
  List<Integer> healthy = List.of();

  /** The numbers of calls in flight, by client. */
  private final Map<Integer, Integer> underWay = new TreeMap<>();

  String lastProblem = "none";
  boolean isOver;

  /** Null if the queues have their topic to themselves. */
  final @Nullable SharedJobs shared;

  final Recorder recorder;

  QueueWorld(
      ClientWorld clients,
      @Nullable SimCluster cluster,
      QueueOptions options,
      @Nullable SharedJobs shared) {
    this.shared = shared;
    this.recorder = shared == null ? clients.recorder() : shared.recorder;
    this.clients = clients;
    this.cluster = cluster;
    this.options = options;
    this.results = prefix() + "queue-results";
  }

  Caller newCaller() {
    return shared == null ? clients.newCaller() : shared.topic.newCaller();
  }

  String prefix() {
    return shared == null ? clients.environment().prefix() : shared.topic.prefix();
  }

  <Q, R> void call(
      Caller caller,
      MethodDescriptor<Q, R> method,
      Q request,
      Consumer<R> got,
      Consumer<CallError> failed) {
    String name = method.getFullMethodName();
    Caller.Ask ask =
        healthy.isEmpty()
            ? new Caller.Ask(name, caller.broker(), caller.random().pick(DEADLINES_MILLIS), false)
            : new Caller.Ask(name, caller.random().pick(healthy), PATIENT_MILLIS, false);
    underWay.merge(caller.client(), 1, Integer::sum);
    caller.call(
        method,
        request,
        ask,
        answer -> {
          underWay.merge(caller.client(), -1, Integer::sum);
          got.accept(answer);
        },
        problem -> {
          underWay.merge(caller.client(), -1, Integer::sum);
          lastProblem = name + ": " + problem;
          failed.accept(problem);
        });
  }

  boolean isIdle(Caller caller) {
    return underWay.getOrDefault(caller.client(), 0) == 0;
  }

  Recorder.Begun<QueueCall> begin(
      Caller caller, String queue, int partition, QueueCall.Content content) {
    return recorder.begin(
        caller.client(), 0, call -> new QueueCall(call, queue, jobs.partition(partition), content));
  }

  /**
   * Returns a check that a partition has applied an entry since now. A history rarely shows a
   * renewal without one, because any other call stalls a replaced leader.
   */
  Runnable expectEntry(int partition) {
    if (cluster == null) {
      return () -> {};
    }
    long groupId =
        Objects.requireNonNull(cluster.image().topic(jobs.name()))
            .partitions()
            .get(partition)
            .raftGroupId();
    QueueTableChecks tables = cluster.world().invariants().queues();
    long index = tables.appliedIndex(groupId);
    return () -> {
      if (tables.appliedIndex(groupId) == index) {
        clients
            .responseChecks()
            .broken(
                "G16",
                "a settlement has a committed entry",
                jobs.partition(partition) + " is still at index " + index);
      }
    };
  }

  void count(String kind, Result result) {
    clients
        .counts()
        .add(
            (shared == null ? "queue " : "shared queue ") + kind,
            result == Result.NOT_APPLIED ? "refused" : result.name().toLowerCase(Locale.ROOT));
  }

  static Result resultOf(CallError problem) {
    return problem.outcome() == Outcome.NOT_APPLIED ? Result.NOT_APPLIED : Result.UNKNOWN;
  }

  /** Empty if the record lacks it. */
  static String header(Record record, String key) {
    return record.getHeadersList().stream()
        .filter(header -> header.getKey().equals(key))
        .map(header -> header.getValue().toStringUtf8())
        .findFirst()
        .orElse("");
  }
}
