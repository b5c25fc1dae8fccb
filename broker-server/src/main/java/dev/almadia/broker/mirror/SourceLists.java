// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionState;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reads what the lists of an Almadia source say about some topics. Any thread. */
record SourceLists(MirrorSource source, Set<String> topics) {
  /** Enough for a million topics or partitions. */
  private static final int PAGES_MAX = 1_000;

  /** The topics with all their settings, by name. */
  CompletableFuture<Map<String, Topic>> originals() {
    Map<String, Topic> found = new TreeMap<>();
    return new Pages<>(
            TopicServiceGrpc.getListTopicsMethod(),
            token -> ListTopicsRequest.newBuilder().setPageToken(token).build(),
            page -> {
              page.getTopicsList().stream()
                  .filter(topic -> topics.contains(topic.getTopic()))
                  .forEach(topic -> found.put(topic.getTopic(), topic));
              return page.getNextPageToken();
            })
        .read(source, "", 1)
        .thenApply(ok -> found);
  }

  CompletableFuture<Map<String, String>> openTransactions() {
    Map<String, String> open = new TreeMap<>();
    Set<Integer> silent = new TreeSet<>();
    return new Pages<>(
            TransactionServiceGrpc.getListTransactionsMethod(),
            token -> ListTransactionsRequest.newBuilder().setPageToken(token).build(),
            page -> {
              page.getTransactionsList().forEach(info -> addIfOpen(info, open));
              silent.addAll(page.getUnreachableBrokerIdsList());
              return page.getNextPageToken();
            })
        .read(source, "", 1)
        .thenCompose(ok ->
            silent.isEmpty() ? CompletableFuture.completedFuture(ok) : addUnseen(silent, open))
        .thenApply(ok -> open);
  }

  /** A committed transaction counts until its records have their offsets. */
  private void addIfOpen(TransactionInfo info, Map<String, String> open) {
    if (info.getKafka()
        || info.getState() == TransactionState.TRANSACTION_STATE_ABORTED
        || info.getState() == TransactionState.TRANSACTION_STATE_EXPIRED) {
      return;
    }
    String text =
        "transaction " + SafeText.of(info.getTransactionId()) + " has staged records on the source";
    Stream.concat(
            info.getStagedList().stream().map(StagedRecords::getSource),
            info.getPendingList().stream())
        .map(TopicPartition::getTopic)
        .filter(topics::contains)
        .forEach(topic -> open.putIfAbsent(topic, text));
  }

  /** Only a leader lists what is staged, so a silent broker matters only where it may lead. */
  private CompletableFuture<Decision.Ok> addUnseen(Set<Integer> silent, Map<String, String> open) {
    return new Pages<>(
            TopicServiceGrpc.getListPartitionsMethod(),
            token -> ListPartitionsRequest.newBuilder().setPageToken(token).build(),
            page -> {
              for (Partition one : page.getPartitionsList()) {
                int leader = one.getLeaderBrokerId();
                if (topics.contains(one.getTopic()) && (leader == 0 || silent.contains(leader))) {
                  open.putIfAbsent(
                      one.getTopic(),
                      "partition "
                          + one.getPartition()
                          + " does not answer on the source, and may have an open transaction");
                }
              }
              return page.getNextPageToken();
            })
        .read(source, "", 1);
  }

  /**
   * One list.
   *
   * @param take uses a page, and returns the token of the next one
   */
  record Pages<Q, R>(
      MethodDescriptor<Q, R> method, Function<String, Q> requestOf, Function<R, String> take) {
    CompletableFuture<Decision.Ok> read(MirrorSource source, String token, int number) {
      return source
          .call(method, requestOf.apply(token))
          .thenCompose(page -> {
            if (page.isRefused()) {
              boolean isDenied =
                  Failures.codeOf(page.error()) == Status.Code.PERMISSION_DENIED.value();
              throw failure(
                  isDenied ? MirrorCode.SOURCE_REFUSED : MirrorCode.SOURCE_UNREACHABLE,
                  page.error().message());
            }
            if (number > PAGES_MAX) {
              throw failure(MirrorCode.SOURCE_UNREACHABLE, "it has over " + PAGES_MAX + " pages");
            }
            String next = take.apply(page.value());
            return next.isEmpty()
                ? CompletableFuture.completedFuture(Decision.Ok.OK)
                : read(source, next, number + 1);
          });
    }

    private RuntimeException failure(MirrorCode code, String why) {
      return MirrorErrors.ofSource(
          code.note(method.getBareMethodName() + " fails on the source: " + why));
    }
  }
}
