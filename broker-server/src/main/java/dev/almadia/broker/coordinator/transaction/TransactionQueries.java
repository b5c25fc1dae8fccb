// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.partition.core.transaction.StagedTransaction;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.DeliverRequest;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.internal.v1.ListUnfinishedRequest;
import dev.almadia.internal.v1.ListUnfinishedResponse;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.v1.AbortTransactionResponse;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.GetTransactionResponse;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * GetTransaction and ListTransactions. No log has a list of open transactions, so each broker says
 * what its partitions have staged, and the deciding logs add the states. Any thread; nothing
 * blocks.
 */
final class TransactionQueries {
  private static final int PAGE_SIZE_MAX = 500;

  /** A page ends above this size; one more transaction fits into a client's 4 MiB. */
  private static final int PAGE_BYTES_MAX = 2 << 20;

  private static final long BROKER_MS = 3_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final PartitionTransactions partitions;
  private final DecidingCoordinators coordinators;
  private final DecisionCalls calls;

  TransactionQueries(
      Leaders leaders,
      PartitionTransactions partitions,
      DecidingCoordinators coordinators,
      DecisionCalls calls) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.partitions = partitions;
    this.coordinators = coordinators;
    this.calls = calls;
  }

  CompletableFuture<GetTransactionResponse> get(GetTransactionRequest request, CallContext call) {
    TransactionId id =
        TransactionRequests.idOf(request.getTransaction(), request.getTransactionId()).value();
    String name = id.toString();
    return gather(ListUnfinishedRequest.newBuilder().setFromId(name).setLimit(1).build(), call)
        .thenCompose(found -> {
          TransactionInfo info = found.transactions.getOrDefault(name, infoOf(name).build());
          return Async.watched(withStates(id.log(), List.of(info), call))
              .exceptionallyCompose(thrown ->
                  info.getStagedCount() > 0
                      ? CompletableFuture.completedFuture(List.of(info))
                      : CompletableFuture.failedFuture(thrown))
              .thenApply(all ->
                  GetTransactionResponse.newBuilder()
                      .setTransaction(all.get(0))
                      .addAllUnreachableBrokerIds(found.unreachable)
                      .build());
        });
  }

  CompletableFuture<ListTransactionsResponse> list(
      ListTransactionsRequest request, CallContext call) {
    PageRules.check(request.getPageSize()).require();
    String token = request.getPageToken();
    if (!token.isEmpty() && TransactionId.parse("page_token", token).isRefused()) {
      return Async.refused(PageRules.badToken(token));
    }
    int limit =
        request.getPageSize() == 0 ? PAGE_SIZE_MAX : Math.min(request.getPageSize(), PAGE_SIZE_MAX);
    CompletableFuture<?> topic =
        request.getTopic().isEmpty()
            ? CompletableFuture.completedFuture(request)
            : new TopicLookup(broker).find(request.getTopic(), call);
    return topic
        .thenCompose(exists ->
            gather(
                ListUnfinishedRequest.newBuilder()
                    .setFromId(token)
                    .setLimit(limit)
                    .setTopic(request.getTopic())
                    .build(),
                call))
        .thenCompose(found -> pageOf(found, call));
  }

  private CompletableFuture<ListTransactionsResponse> pageOf(Listing found, CallContext call) {
    Map<Long, List<TransactionInfo>> byLog =
        found.transactions.values().stream()
            .collect(
                Collectors.groupingBy(
                    info -> TransactionId.of(info.getTransactionId()).log(),
                    TreeMap::new,
                    Collectors.toList()));
    List<CompletableFuture<List<TransactionInfo>>> asked = new ArrayList<>();
    byLog.forEach((log, infos) -> asked.add(Async.orElse(withStates(log, infos, call), infos)));
    return Async.all(asked)
        .thenApply(all -> {
          all.forEach(infos ->
              infos.forEach(info -> found.transactions.put(info.getTransactionId(), info)));
          ListUnfinishedResponse page = found.page();
          return ListTransactionsResponse.newBuilder()
              .addAllTransactions(page.getTransactionsList())
              .setNextPageToken(page.getNextId())
              .addAllUnreachableBrokerIds(found.unreachable)
              .build();
        });
  }

  private CompletableFuture<List<TransactionInfo>> withStates(
      long log, List<TransactionInfo> infos, CallContext call) {
    Inquiry.Builder inquiry =
        Inquiry.newBuilder()
            .addAllIds(infos.stream().map(TransactionInfo::getTransactionId).toList());
    return calls
        .decide(DecideRequest.newBuilder().setLog(log).setInquiry(inquiry).build(), call)
        .thenApply(answer ->
            IntStream.range(0, infos.size())
                .mapToObj(i -> withStatus(infos.get(i), answer.getStatuses(i)))
                .toList());
  }

  private TransactionInfo withStatus(TransactionInfo info, TransactionStatus status) {
    TransactionInfo.Builder whole = info.toBuilder().setState(status.getState()).clearStaged();
    info.getStagedList().stream()
        .sorted(
            Comparator.comparing(
                StagedRecords::getSource,
                Comparator.comparing(TopicPartition::getTopic)
                    .thenComparingInt(TopicPartition::getPartition)))
        .forEach(whole::addStaged);
    for (long participant : status.getPendingList()) {
      TopicPartition source = DecisionCalls.sourceOf(broker.image(), participant);
      if (source != null) {
        whole.addPending(source);
      }
    }
    return whole.build();
  }

  private CompletableFuture<Listing> gather(ListUnfinishedRequest request, CallContext call) {
    Deadline deadline = call.deadline();
    long waitMs =
        deadline == null
            ? BROKER_MS
            : Math.min(BROKER_MS, deadline.timeRemaining(TimeUnit.MILLISECONDS) / 2);
    Listing listing = new Listing(request);
    List<CompletableFuture<Listing>> asked = new ArrayList<>();
    for (int brokerId : broker.image().brokers().keySet()) {
      CompletableFuture<ListUnfinishedResponse> answer =
          brokerId == broker.brokerId()
              ? listHere(request)
              : leaders
                  .forwarder()
                  .unary(
                      Forwarder.Destination.of(brokerId),
                      DecisionServiceGrpc.getListUnfinishedMethod(),
                      request,
                      Forwarder.Effect.READ,
                      broker.deadlineAfter(waitMs));
      asked.add(Async.watched(answer).handle((page, thrown) -> listing.addPage(brokerId, page)));
    }
    return Async.all(asked).thenApply(all -> listing);
  }

  /** Has every reachable broker abort a Kafka transaction in the participants that it leads. */
  CompletableFuture<AbortTransactionResponse> forceAbort(String id) {
    DeliverRequest request = DeliverRequest.newBuilder().setForcedAbortId(id).build();
    return Async.all(
            broker.image().brokers().keySet().stream()
                .filter(broker::isReachable)
                .map(brokerId -> coordinators.deliver(brokerId, request))
                .toList())
        .thenApply(all -> AbortTransactionResponse.getDefaultInstance());
  }

  /** Lists what the Raft groups hold that this broker leads. */
  CompletableFuture<ListUnfinishedResponse> listHere(ListUnfinishedRequest request) {
    Listing listing = new Listing(request);
    List<CompletableFuture<Listing>> reads = new ArrayList<>();
    for (long raftGroupId : LeaderReads.ledRaftGroups(broker)) {
      TopicPartition source = wanted(request, raftGroupId);
      if (MetadataImage.isCoordinator(raftGroupId)) {
        reads.add(
            coordinators.readTable(
                raftGroupId,
                table ->
                    listing
                        .addAll(
                            table.undelivered().stream()
                                .filter(part -> wanted(request, part.getParticipant()) != null)
                                .map(part -> infoOf(part.getId()).build()))
                        .addAll(
                            table.kafka().open().stream()
                                .filter(id ->
                                    id.getParticipantsList().stream()
                                        .anyMatch(one -> wanted(request, one) != null))
                                .map(id ->
                                    infoOf(
                                            id.getTransactionId(),
                                            id.getName(),
                                            id.getEpoch(),
                                            id.getTimeoutMs())
                                        .build()))));
      } else if (source != null && partitions.summary(raftGroupId).entries() > 0) {
        reads.add(
            partitions.read(
                raftGroupId,
                table ->
                    listing.addAll(
                        table.transactions().stream().map(staged -> infoOf(source, staged)))));
      }
      if (source != null && partitions.hasOpenKafka(raftGroupId)) {
        reads.add(
            partitions
                .openKafka(raftGroupId)
                .thenApply(all -> listing.addAll(all.stream().map(open -> infoOf(source, open)))));
      }
    }
    // A Raft group that has just lost its leader is left out, as one that has none.
    reads.replaceAll(read -> Async.orElse(read, listing));
    return Async.all(reads).thenApply(all -> listing.page());
  }

  private @Nullable TopicPartition wanted(ListUnfinishedRequest request, long raftGroupId) {
    TopicPartition source = DecisionCalls.sourceOf(broker.image(), raftGroupId);
    return source != null
            && (request.getTopic().isEmpty() || request.getTopic().equals(source.getTopic()))
        ? source
        : null;
  }

  private static TransactionInfo.Builder infoOf(String id) {
    return TransactionInfo.newBuilder()
        .setTransactionId(id)
        .setDeadlineMs(TransactionId.of(id).deadlineMs())
        .setKafka(TransactionId.of(id).isKafka());
  }

  private static TransactionInfo.Builder infoOf(
      String id, String producer, long epoch, int timeoutMs) {
    TransactionInfo.Builder info = infoOf(id);
    return info.setBeginTimeMs(info.getDeadlineMs() - timeoutMs)
        .setProducerId(producer)
        .setProducerEpoch(epoch);
  }

  private static TransactionInfo infoOf(TopicPartition source, OpenKafkaTransaction open) {
    return infoOf(open.getId(), open.getName(), open.getEpoch(), open.getTimeoutMs())
        .addStaged(
            StagedRecords.newBuilder()
                .setSource(source)
                .setRecords(open.getRecords())
                .setBytes(open.getBytes())
                .setFirstOffset(open.getFirstOffset()))
        .build();
  }

  private static TransactionInfo infoOf(TopicPartition source, StagedTransaction staged) {
    TransactionHandle handle = staged.handle();
    return infoOf(
            handle.getId(),
            handle.getProducerId(),
            handle.getProducerEpoch(),
            handle.getTimeoutMs())
        .setGroup(handle.getGroup())
        .addStaged(
            StagedRecords.newBuilder()
                .setSource(source)
                .setRecords(staged.records())
                .setBytes(staged.bytes()))
        .build();
  }

  /** Merges what several sources say, and keeps the lowest ids. Any thread may add. */
  private static final class Listing {
    private final ListUnfinishedRequest request;
    private final NavigableMap<String, TransactionInfo> transactions = new TreeMap<>();
    private final Set<Integer> unreachable = new TreeSet<>();

    /** The lowest id of which something was left out; empty if nothing was. */
    private String nextId = "";

    Listing(ListUnfinishedRequest request) {
      this.request = request;
    }

    synchronized Listing addPage(int brokerId, @Nullable ListUnfinishedResponse page) {
      if (page == null) {
        unreachable.add(brokerId);
        return this;
      }
      if (!page.getNextId().isEmpty()) {
        endBefore(page.getNextId());
      }
      return addAll(page.getTransactionsList().stream());
    }

    synchronized Listing addAll(Stream<TransactionInfo> infos) {
      infos.forEach(this::add);
      return this;
    }

    private void add(TransactionInfo info) {
      String id = info.getTransactionId();
      if (id.compareTo(request.getFromId()) >= 0 && isBeforeEnd(id)) {
        transactions.merge(id, info, (known, more) -> known.toBuilder().mergeFrom(more).build());
      }
      if (transactions.size() > request.getLimit()) {
        endBefore(transactions.lastKey());
      }
    }

    private boolean isBeforeEnd(String id) {
      return nextId.isEmpty() || id.compareTo(nextId) < 0;
    }

    private void endBefore(String id) {
      if (isBeforeEnd(id)) {
        nextId = id;
        transactions.tailMap(id).clear();
      }
    }

    synchronized ListUnfinishedResponse page() {
      ListUnfinishedResponse.Builder page = ListUnfinishedResponse.newBuilder().setNextId(nextId);
      long bytes = 0;
      for (TransactionInfo info : transactions.values()) {
        if (bytes > PAGE_BYTES_MAX) {
          return page.setNextId(info.getTransactionId()).build();
        }
        page.addTransactions(info);
        bytes += info.getSerializedSize();
      }
      return page.build();
    }
  }
}
