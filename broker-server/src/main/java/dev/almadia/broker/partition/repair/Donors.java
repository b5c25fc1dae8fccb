// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.repair;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.core.repair.CopyChoice;
import dev.almadia.broker.partition.log.EntryDonor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ReadEntriesRequest;
import dev.almadia.internal.v1.ReadEntriesResponse;
import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Collects copies of damaged entries: from the own caches, then from one member after another. */
final class Donors {
  private static final long CALL_MS = 5_000;

  private final BrokerContext broker;
  private final EntryRepairs.Parts parts;
  private final EntryDonor own;

  Donors(BrokerContext broker, EntryRepairs.Parts parts) {
    this.broker = broker;
    this.parts = parts;
    this.own = new EntryDonor(parts.partitions());
  }

  /** The brokers that may have a replica. This one is first, and those with bad disks are last. */
  List<Integer> of(long raftGroupId) {
    Set<Integer> brokers = new TreeSet<>(Set.of(broker.brokerId()));
    PartitionOfTopic placed = broker.image().partitionOf(raftGroupId);
    GroupView view = broker.raft().view(raftGroupId);
    brokers.addAll(
        placed == null
            ? parts.knownBrokers().get()
            : PartitionImage.brokersOf(placed.partition().present()));
    if (view != null) {
      Stream.of(view.config().voters(), view.config().outgoing(), view.config().learners())
          .map(PartitionImage::brokersOf)
          .forEach(brokers::addAll);
    }
    List<Integer> inOrder = new ArrayList<>(List.of(broker.brokerId()));
    brokers.removeAll(inOrder);
    brokers.stream().filter(id -> broker.diskStateOf(id) == DiskState.OK).forEach(inOrder::add);
    brokers.removeAll(inOrder);
    inOrder.addAll(brokers);
    return inOrder;
  }

  /** Asks these brokers until the choice has all originals. */
  CompletableFuture<CopyChoice> ask(List<Integer> brokers, CopyChoice choice) {
    ReadEntriesRequest request = choice.request();
    if (request == null || brokers.isEmpty()) {
      return CompletableFuture.completedFuture(choice);
    }
    return Async.decided(call(brokers.get(0), request))
        .thenCompose(
            answer -> broker.readPool().supply(() -> add(choice, request.getGroupId(), answer)))
        .thenCompose(added -> ask(brokers.subList(1, brokers.size()), added));
  }

  private CopyChoice add(
      CopyChoice choice, long raftGroupId, Decision<ReadEntriesResponse> answer) {
    if (answer.isRefused()) {
      choice.addSilence();
    } else {
      choice.add(answer.value(), index -> parts.partitions().damage().header(raftGroupId, index));
    }
    return choice;
  }

  private CompletableFuture<ReadEntriesResponse> call(int brokerId, ReadEntriesRequest request) {
    if (brokerId == broker.brokerId()) {
      return own.read(request);
    }
    // Without its metadata, a broker may have no links to brokers that do run.
    if (!broker.isReachable(brokerId) && request.getGroupId() != MetadataImage.METADATA_GROUP) {
      return Async.refused(Errors.noLeader("(broker " + brokerId + ")", 0));
    }
    return parts
        .forwarder()
        .unary(
            Forwarder.Destination.of(brokerId),
            BrokerServiceGrpc.getReadEntriesMethod(),
            request,
            Forwarder.Effect.READ,
            broker.deadlineAfter(CALL_MS));
  }
}
