// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.partition.core.record.DataLosses;
import dev.almadia.broker.partition.core.search.TextSearch;
import dev.almadia.broker.partition.read.FetchHandler;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.Failure;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.StoredBatch;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Reads dead letters, and reads and stores the marks of those that are done. It acts with the
 * broker's own rights, so its users check those of a client. Any thread; nothing blocks.
 */
final class LetterStore {
  /** No client's cancellation may come between a redrive and its mark. */
  static final CallContext CALL = CallContext.detached(Caller.SYSTEM, Context.ROOT);

  /** The most offsets that one read covers. */
  static final int SPAN_MAX = 10_000;

  private static final long LOOKUP_MS = 3_000;
  private static final int COMMIT_TRIES = 3;
  private static final int PREVIEW_BYTES = 200;

  /** Any writer of the topic can make a record that looks like a dead letter. */
  private static final int TEXT_CHARS_MAX = 2_000;

  private static final Position END =
      Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();

  /**
   * A queue group's dead-letter topic, with the bounds of each partition at one time.
   *
   * @param reader the consumer group that stores the marks
   */
  record Log(String group, String reader, TopicImage topic, List<FoundPlace> bounds) {
    Log(String group, TopicImage topic, List<FoundPlace> bounds) {
      this(group, RedriveGroups.readerOf(group), topic, bounds);
    }

    /** The same log with the marks of a consumer group. An empty name changes nothing. */
    Log readBy(String named) {
      return named.isEmpty() ? this : new Log(group, named, topic, bounds);
    }

    int partitions() {
      return bounds.size();
    }

    long start(int partition) {
      return bounds.get(partition).getLogStartOffset();
    }

    long end(int partition) {
      return bounds.get(partition).getHighWatermark();
    }
  }

  /**
   * All letters of the group from one offset to before another, done or not.
   *
   * @param copies the originals that fitted into their letters, by the letters' offsets
   */
  record Stretch(
      long from,
      long to,
      List<DeadLetter> letters,
      Map<Long, Record> copies,
      long bytes,
      SearchReport search) {}

  /**
   * A client's filter.
   *
   * @param call has the client's rights to schemas, and its quota
   */
  record Wanted(Filter filter, CallContext call) {
    static final Wanted ALL = new Wanted(Filter.getDefaultInstance(), CALL);

    static Wanted of(Filter filter, CallContext client) {
      return filter.getSerializedSize() == 0
          ? ALL
          : new Wanted(filter, CallContext.detached(client.caller(), client.context()));
    }

    boolean isAll() {
      return equals(ALL);
    }
  }

  private final BrokerContext broker;
  private final PositionLookup positions;
  private final FetchHandler fetches;
  private final GroupCalls groups;

  LetterStore(PartitionReads reads, PositionLookup positions, GroupCalls groups) {
    this.broker = reads.leaders().broker();
    this.positions = positions;
    this.fetches = new FetchHandler(reads);
    this.groups = groups;
  }

  /** Fails if the topic is deleted, or one of its partitions does not answer. */
  CompletableFuture<Log> open(String group, String name) {
    return broker
        .imageWith(image -> image.topic(name) != null, null)
        .thenCompose(image -> {
          TopicImage topic = image.topic(name);
          return topic == null
              ? Async.refused(TopicErrors.notFound(name))
              : bounds(topic, topic.partitions())
                  .thenApply(bounds -> new Log(group, topic, bounds));
        });
  }

  /** The same partitions with their present bounds. */
  CompletableFuture<Log> refresh(Log log) {
    return bounds(log.topic, log.topic.partitions())
        .thenApply(bounds -> new Log(log.group, log.reader, log.topic, bounds));
  }

  /** The log of each group up to one partition. It asks only that one, so the others look empty. */
  CompletableFuture<List<Log>> openPartition(
      List<String> groups, MetadataImage.PartitionOfTopic placed) {
    TopicImage topic = placed.topic();
    return bounds(topic, List.of(placed.partition()))
        .thenApply(found -> {
          int partition = placed.partition().partition();
          List<FoundPlace> bounds =
              new ArrayList<>(Collections.nCopies(partition, FoundPlace.getDefaultInstance()));
          bounds.addAll(found);
          return groups.stream().map(group -> new Log(group, topic, bounds)).toList();
        });
  }

  private CompletableFuture<List<FoundPlace>> bounds(TopicImage topic, List<PartitionImage> some) {
    List<PositionLookup.Query> queries =
        some.stream()
            .map(one -> new MetadataImage.PartitionOfTopic(topic, one))
            .map(one -> new PositionLookup.Query(one, END, false))
            .toList();
    return positions
        .find(queries, Context.ROOT, LOOKUP_MS)
        .thenApply(all -> {
          all.forEach(found -> check(found.hasFailure(), found.getFailure()));
          return all;
        });
  }

  private static void check(boolean hasFailed, Failure failure) {
    if (hasFailed) {
      throw new BrokerException(Failures.errorOf(failure));
    }
  }

  /** The cursors by partition; linearizable. Offsets that retention has removed are done. */
  CompletableFuture<List<RedriveCursor>> cursors(Log log) {
    boolean isEmpty =
        IntStream.range(0, log.partitions()).allMatch(p -> log.start(p) >= log.end(p));
    CompletableFuture<ReadGroupsResponse> read =
        isEmpty
            ? CompletableFuture.completedFuture(ReadGroupsResponse.getDefaultInstance())
            : groups.read(log.reader, null);
    return read.thenApply(found -> {
      Map<Integer, PartitionRecord> stored = new HashMap<>();
      found.getGroupsList().stream()
          .flatMap(group -> group.getPartitionsList().stream())
          .filter(one -> one.getSource().getTopicId() == log.topic.topicId())
          .forEach(one -> stored.put(one.getSource().getPartition(), one));
      List<RedriveCursor> cursors = new ArrayList<>();
      for (int partition = 0; partition < log.partitions(); partition++) {
        PartitionRecord one = stored.getOrDefault(partition, PartitionRecord.getDefaultInstance());
        RedriveCursor cursor = new RedriveCursor(one.getCommittedOffset(), one.getNote());
        cursor.advanceTo(log.start(partition));
        if (packsMarks()) {
          cursor.allowPacking();
        }
        cursors.add(cursor);
      }
      return cursors;
    });
  }

  boolean packsMarks() {
    return Features.isUsed(Feature.PACKED_MARKS, broker.image());
  }

  CompletableFuture<Ok> commit(Log log, int partition, RedriveCursor cursor, String principal) {
    GroupCommand.Builder command =
        GroupCommand.newBuilder().setGroup(log.reader).setOwner(principal);
    command
        .getCommitBuilder()
        .setMetadataRevision(broker.image().revision())
        .addOffsetsBuilder()
        .setOffset(cursor.offset())
        .setNote(cursor.note())
        .getSourceBuilder()
        .setTopicId(log.topic.topicId())
        .setTopic(log.topic.name())
        .setPartition(partition);
    return commit(command.build(), COMMIT_TRIES);
  }

  private CompletableFuture<Ok> commit(GroupCommand command, int tries) {
    // This thread may be in the context of a call that has lost its right since it reopened jobs.
    return Async.decided(CallRights.within(Context.ROOT, () -> groups.change(command, null)))
        .thenCompose(told -> {
          if (told.isRefused()) {
            return tries > 1 ? commit(command, tries - 1) : Async.refused(told.error());
          }
          check(told.value().hasFailure(), told.value().getFailure());
          told.value().getOffsetsList().forEach(o -> check(o.hasFailure(), o.getFailure()));
          return CompletableFuture.completedFuture(Ok.OK);
        });
  }

  /** Reads at least one offset, and at most about a megabyte. */
  CompletableFuture<Stretch> read(Log log, int partition, long from, long to, int lettersMax) {
    return read(log, partition, from, to, lettersMax, Wanted.ALL);
  }

  /** As the other read, but only the letters that a client wants. */
  CompletableFuture<Stretch> read(
      Log log, int partition, long from, long to, int lettersMax, Wanted wanted) {
    FetchRequest.Builder request =
        FetchRequest.newBuilder()
            .setTopic(log.topic.name())
            .setPartition(partition)
            .setPosition(Position.newBuilder().setOffset(from))
            .setEndOffset(Math.min(to, from + SPAN_MAX))
            .setMaxRecords(lettersMax)
            .setFilter(wanted.filter());
    request
        .getFilterBuilder()
        .addHeaders(
            Header.newBuilder()
                .setKey(LetterHeaders.GROUP)
                .setValue(ByteString.copyFromUtf8(log.group)));
    return fetches
        .fetch(request.build(), wanted.call().about(log.topic.topicId()))
        .thenCompose(fetched ->
            broker
                .readPool()
                .supply(() -> parse(log, request, fetched.response()))
                .whenComplete(Cleanup.of((parsed, thrown) -> fetched.buffers().release())))
        .exceptionallyCompose(thrown -> pastLoss(thrown, partition, from, to));
  }

  /**
   * Tests the original of a kept job, which has no copy. Its reason counts as a part of it.
   *
   * @return the job with its previews if it matches, and otherwise no letter
   */
  CompletableFuture<Stretch> find(DeadLetter job, Wanted wanted) {
    long offset = job.getOffset();
    FetchRequest.Builder request =
        FetchRequest.newBuilder()
            .setTopic(job.getTopic())
            .setPartition(job.getPartition())
            .setPosition(Position.newBuilder().setOffset(offset))
            .setEndOffset(offset + 1)
            .setFilter(wanted.filter());
    if (new TextSearch(wanted.filter().getText()).isIn(job.getReason())) {
      request.getFilterBuilder().clearText();
    }
    return fetches
        .fetch(request.build(), wanted.call())
        .thenApply(fetched -> {
          try {
            List<DeadLetter> found =
                fetched.response().getBatchesList().stream()
                    .flatMap(bytes -> batchOf(bytes).getRecords().getRecordsList().stream())
                    .map(record -> withPreviews(job.toBuilder(), record).build())
                    .toList();
            return new Stretch(
                offset, offset + 1, found, Map.of(), 0, fetched.response().getSearch());
          } finally {
            fetched.buffers().release();
          }
        })
        .exceptionallyCompose(thrown -> pastLoss(thrown, job.getPartition(), offset, offset + 1));
  }

  /** Retention has moved since the letters were listed, or some were given up. */
  private static CompletableFuture<Stretch> pastLoss(
      Throwable thrown, int partition, long from, long to) {
    DataLoss loss = DataLosses.of(Async.errorOf(thrown), partition, to);
    return loss == null
        ? CompletableFuture.failedFuture(thrown)
        : CompletableFuture.completedFuture(
            new Stretch(
                from,
                loss.getNextOffset(),
                List.of(),
                Map.of(),
                0,
                SearchReport.getDefaultInstance()));
  }

  private static Stretch parse(Log log, FetchRequest.Builder asked, OpaqueFetchResponse response) {
    long from = asked.getPosition().getOffset();
    long to = Math.min(response.getNextOffset(), asked.getEndOffset());
    if (to <= from) {
      throw new BrokerException(Errors.noLeader(asked.getTopic(), asked.getPartition()));
    }
    List<DeadLetter> letters = new ArrayList<>();
    Map<Long, Record> copies = new HashMap<>();
    for (ByteString bytes : response.getBatchesList()) {
      StoredBatch batch = batchOf(bytes);
      for (int i = 0; i < batch.getRecords().getRecordsCount(); i++) {
        long offset =
            batch.getFirstOffset()
                + (batch.getOffsetDeltasCount() > 0 ? batch.getOffsetDeltas(i) : i);
        Record record = batch.getRecords().getRecords(i);
        Optional<LetterHeaders> headers = LetterHeaders.of(log.group, record);
        if (headers.isPresent() && offset >= from && offset < to) {
          headers.map(LetterHeaders::copy).ifPresent(copy -> copies.put(offset, copy));
          letters.add(
              describe(record, headers.get())
                  .setId(
                      DeadLetterId.newBuilder()
                          .setPartition(asked.getPartition())
                          .setOffset(offset))
                  .setAppendTimeMs(batch.getAppendTimeMs())
                  .build());
        }
      }
    }
    return new Stretch(
        from, to, letters, copies, response.getSerializedSize(), response.getSearch());
  }

  private static StoredBatch batchOf(ByteString bytes) {
    try {
      return StoredBatch.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a batch of dead letters cannot be parsed", e);
    }
  }

  private static DeadLetter.Builder describe(Record record, LetterHeaders headers) {
    return withPreviews(
        DeadLetter.newBuilder()
            .setTopic(shortened(headers.source().getTopic()))
            .setPartition(headers.source().getPartition())
            .setOffset(headers.sourceOffset())
            .setDeliveryCount(headers.deliveries())
            .setReason(shortened(headers.reason())),
        record);
  }

  private static DeadLetter.Builder withPreviews(DeadLetter.Builder letter, Record record) {
    if (record.hasKey()) {
      letter.setKey(preview(record.getKey()));
    }
    if (record.hasValue()) {
      letter.setValue(preview(record.getValue()));
    }
    return letter;
  }

  /** A copy, so that it does not keep the whole record in memory. */
  private static ByteString preview(ByteString bytes) {
    return ByteString.copyFrom(
        bytes.substring(0, Math.min(bytes.size(), PREVIEW_BYTES)).toByteArray());
  }

  private static String shortened(String text) {
    return text.codePointCount(0, text.length()) <= TEXT_CHARS_MAX
        ? text
        : text.substring(0, text.offsetByCodePoints(0, TEXT_CHARS_MAX));
  }
}
