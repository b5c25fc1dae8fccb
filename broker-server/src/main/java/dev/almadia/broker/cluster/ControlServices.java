// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.partition.retention.RetentionImpacts;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.v1.ClusterServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

/** Creates the services for brokers and the cluster. */
public final class ControlServices {
  private ControlServices() {}

  /**
   * ClusterService, which also takes forwarded calls. Starts the cluster controller, which shares
   * its facts, and the recording of events and load.
   */
  public static ServerServiceDefinition forClients(
      ControlParts parts,
      TransactionLister transactions,
      QueueLister queues,
      GroupRewinder groups,
      BatchLosses losses) {
    ReplicaReports reports = new ReplicaReports(parts);
    ClusterFactsCollector collector = new ClusterFactsCollector(parts, reports);
    new ControllerLoop(parts, collector).start();
    new DamagedLeaders(parts).start();
    new EndPoll(parts.context(), reports).start();
    new MemoryPoll(parts).start();
    new ClusterMeters(parts, collector).start();
    ClusterWatches watches = new ClusterWatches(parts);
    watches.start();
    parts.load().start();
    BindableService cluster =
        new ClusterServiceImpl(
            parts,
            new ClusterServiceImpl.Recoveries(
                new UnsafeRecovery(parts, reports, collector, groups),
                new PartitionRestore(parts, reports, groups),
                losses),
            collector,
            watches,
            new HealthQueries(parts, collector, watches, transactions, queues));
    return ServerInterceptors.intercept(
        cluster, new EarlyHeaders(ClusterServiceGrpc.getWatchClusterMethod().getFullMethodName()));
  }

  /** For brokers: internal port only. */
  public static BindableService forBrokers(
      ControlParts parts, SegmentJobs segments, RetentionImpacts impacts) {
    return new BrokerServiceImpl(parts, segments, impacts);
  }

  /**
   * Sends a stream's headers at once, not with its first message. The caller then knows that the
   * stream is open, even if no event follows for a long time.
   */
  private static final class EarlyHeaders implements ServerInterceptor {
    private final String method;

    /** Applies only to the method with this full name. */
    EarlyHeaders(String method) {
      this.method = method;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (!call.getMethodDescriptor().getFullMethodName().equals(method)) {
        return next.startCall(call, headers);
      }
      call.sendHeaders(new Metadata());
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata late) {
              // Already sent.
            }
          },
          headers);
    }
  }
}
