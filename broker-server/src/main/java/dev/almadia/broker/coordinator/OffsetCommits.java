// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommitOffsetsResponse;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Handles CommitOffsets and GetCommittedOffsets, which need no membership. Each partition has its
 * own result. Any thread; nothing blocks.
 */
final class OffsetCommits {
  /** Longest note, in characters. */
  static final int NOTE_CHARS_MAX = 512;

  private static final long BUDGET_MS = 5_000;
  private static final Position END =
      Position.newBuilder().setLatest(dev.almadia.v1.Latest.getDefaultInstance()).build();

  private final BrokerContext broker;
  private final CheckedGroupCalls groups;
  private final PositionLookup offsetLookup;
  private final NamedPartitions partitions;

  OffsetCommits(BrokerContext broker, CheckedGroupCalls groups, PositionLookup offsetLookup) {
    this.broker = broker;
    this.groups = groups;
    this.offsetLookup = offsetLookup;
    this.partitions = new NamedPartitions(offsetLookup);
  }

  CompletableFuture<CommitOffsetsResponse> commit(CommitOffsetsRequest request, Context call) {
    check(request);
    List<TopicPartition> sources =
        request.getOffsetsList().stream().map(PartitionOffset::getSource).toList();
    return partitions.find(sources).thenCompose(found -> new Commit(request, call).run(found));
  }

  private static void check(CommitOffsetsRequest request) {
    CheckedGroupCalls.checkName("group", request.getGroup());
    if (request.getOffsetsCount() == 0) {
      throw new BrokerException(Errors.invalid("offsets", "", "must name a partition"));
    }
    NamedPartitions.check(
        "offsets", request.getOffsetsList().stream().map(PartitionOffset::getSource).toList());
    for (PartitionOffset one : request.getOffsetsList()) {
      if (one.getOffset() < 0) {
        throw new BrokerException(
            Errors.invalid(
                "offsets.offset", String.valueOf(one.getOffset()), "must not be negative"));
      }
      if (one.getNote().length() > NOTE_CHARS_MAX) {
        throw new BrokerException(
            Errors.invalid(
                "offsets.note",
                one.getNote(),
                "must be at most " + NOTE_CHARS_MAX + " characters"));
      }
    }
  }

  /** One call. Places are those of the request. */
  private final class Commit {
    private final CommitOffsetsRequest request;
    private final Context call;
    private final Map<Integer, BrokerError> refused = new HashMap<>();

    private Commit(CommitOffsetsRequest request, Context call) {
      this.request = request;
      this.call = call;
    }

    private CompletableFuture<CommitOffsetsResponse> run(
        List<Decision<PartitionOfTopic>> partitions) {
      List<Integer> known = new ArrayList<>();
      List<PositionLookup.Query> ends = new ArrayList<>();
      for (int item = 0; item < partitions.size(); item++) {
        Decision<PartitionOfTopic> partition = partitions.get(item);
        if (partition.isRefused()) {
          refused.put(item, partition.error());
        } else {
          known.add(item);
          ends.add(new PositionLookup.Query(partition.value(), END, false));
        }
      }
      return findEnds(known, ends).thenCompose(found -> commit(known, ends, found));
    }

    /**
     * Finds the partitions' ends. It asks a leader only if the offset is above the local replica's
     * high watermark.
     */
    private CompletableFuture<List<FoundPlace>> findEnds(
        List<Integer> known, List<PositionLookup.Query> ends) {
      List<FoundPlace> found = new ArrayList<>();
      List<Integer> open = new ArrayList<>();
      for (int i = 0; i < known.size(); i++) {
        GroupView view = broker.raft().view(ends.get(i).partition().partition().raftGroupId());
        long endHere = view == null ? 0 : view.highWatermark();
        found.add(FoundPlace.newBuilder().setHighWatermark(endHere).build());
        if (request.getOffsets(known.get(i)).getOffset() > endHere) {
          open.add(i);
        }
      }
      if (open.isEmpty()) {
        return CompletableFuture.completedFuture(found);
      }
      return offsetLookup
          .find(open.stream().map(ends::get).toList(), call, BUDGET_MS)
          .thenApply(asked -> {
            for (int i = 0; i < open.size(); i++) {
              found.set(open.get(i), asked.get(i));
            }
            return found;
          });
    }

    private CompletableFuture<CommitOffsetsResponse> commit(
        List<Integer> known, List<PositionLookup.Query> ends, List<FoundPlace> found) {
      List<Integer> committed = new ArrayList<>();
      CommitGroupOffsets.Builder commit =
          CommitGroupOffsets.newBuilder().setMetadataRevision(broker.image().revision());
      for (int i = 0; i < known.size(); i++) {
        PartitionOffset asked = request.getOffsets(known.get(i));
        FoundPlace end = found.get(i);
        if (end.hasFailure()) {
          refused.put(known.get(i), Statuses.errorOf(end.getFailure()));
        } else if (asked.getOffset() > PositionLookup.logEndOf(end)) {
          refused.put(
              known.get(i),
              Errors.offsetOutOfRange(
                  asked.getSource().getTopic(),
                  asked.getSource().getPartition(),
                  asked.getOffset(),
                  end.getLogStartOffset(),
                  PositionLookup.logEndOf(end)));
        } else {
          committed.add(known.get(i));
          commit.addOffsets(
              OffsetToCommit.newBuilder()
                  .setSource(GroupDescriptions.sourceOf(ends.get(i).partition()))
                  .setOffset(asked.getOffset())
                  .setNote(asked.getNote()));
        }
      }
      if (committed.isEmpty()) {
        // Refused offsets must not create the group.
        return CompletableFuture.completedFuture(response(committed, GroupResult.newBuilder()));
      }
      GroupCommand command =
          GroupCommand.newBuilder().setGroup(request.getGroup()).setCommit(commit).build();
      return groups
          .change(command, call.getDeadline())
          .thenApply(result -> response(committed, result.toBuilder()));
    }

    private CommitOffsetsResponse response(List<Integer> committed, GroupResult.Builder result) {
      Map<Integer, OffsetResult> results = new HashMap<>();
      for (int i = 0; i < committed.size(); i++) {
        results.put(committed.get(i), result.getOffsets(i));
      }
      CommitOffsetsResponse.Builder response = CommitOffsetsResponse.newBuilder();
      for (int item = 0; item < request.getOffsetsCount(); item++) {
        PartitionOffset asked = request.getOffsets(item);
        CommittedOffset.Builder one = CommittedOffset.newBuilder().setSource(asked.getSource());
        BrokerError error = refused.get(item);
        OffsetResult done = results.getOrDefault(item, OffsetResult.getDefaultInstance());
        if (error != null) {
          one.setFailure(Statuses.toFailure(error));
        } else if (done.hasFailure()) {
          one.setFailure(done.getFailure());
        }
        if (done.hasCommittedOffset()) {
          one.setOffset(done.getCommittedOffset());
          // An older note stays with a higher offset that was there before.
          one.setNote(done.getCommittedOffset() == asked.getOffset() ? asked.getNote() : "");
        }
        response.addResults(one);
      }
      return response.build();
    }
  }

  CompletableFuture<GetCommittedOffsetsResponse> get(
      GetCommittedOffsetsRequest request, Context call) {
    CheckedGroupCalls.checkName("group", request.getGroup());
    NamedPartitions.check("sources", request.getSourcesList());
    OffsetPaging paging = OffsetPaging.of(request);
    // The group is read second, so that it has the offsets of a restore that has just ended.
    return Async.inCall(
        partitions.find(request.getSourcesList()),
        found -> {
          for (Decision<PartitionOfTopic> one : found) {
            if (!one.isRefused() && one.value().topic().awaitsOffsets()) {
              return Async.refused(TopicErrors.awaitsOffsets(one.value().topic().name()));
            }
          }
          return read(request, call)
              .thenApply(record ->
                  paging.page(
                      request.getSourcesCount() == 0 ? all(record) : some(request, found, record),
                      GrpcServers.SEND_BYTES_MAX));
        });
  }

  private CompletableFuture<GroupRecord> read(GetCommittedOffsetsRequest request, Context call) {
    return groups
        .read(request.getGroup(), call.getDeadline())
        .thenApply(read -> read.getGroups(0))
        .thenCompose(record ->
            request.getSourcesCount() == 0
                ? GroupDescriptions.imageFor(record, broker, call).thenApply(image -> record)
                : CompletableFuture.completedFuture(record));
  }

  private List<CommittedOffset> all(GroupRecord group) {
    List<CommittedOffset> offsets = new ArrayList<>();
    for (PartitionRecord one : GroupDescriptions.partitionsOf(group, broker.image())) {
      if (one.hasCommittedOffset()) {
        TopicPartition source =
            TopicPartition.newBuilder()
                .setTopic(one.getSource().getTopic())
                .setPartition(one.getSource().getPartition())
                .build();
        offsets.add(committed(source, one));
      }
    }
    return offsets;
  }

  private static List<CommittedOffset> some(
      GetCommittedOffsetsRequest request,
      List<Decision<PartitionOfTopic>> found,
      GroupRecord group) {
    Map<GroupSource, PartitionRecord> records = new HashMap<>();
    group.getPartitionsList().forEach(one -> records.put(one.getSource(), one));
    List<CommittedOffset> offsets = new ArrayList<>();
    for (int item = 0; item < found.size(); item++) {
      TopicPartition source = request.getSources(item);
      Decision<PartitionOfTopic> partition = found.get(item);
      if (partition.isRefused()) {
        offsets.add(
            CommittedOffset.newBuilder()
                .setSource(source)
                .setFailure(Statuses.toFailure(partition.error()))
                .build());
      } else {
        offsets.add(
            committed(
                source,
                records.getOrDefault(
                    GroupDescriptions.sourceOf(partition.value()),
                    PartitionRecord.getDefaultInstance())));
      }
    }
    return offsets;
  }

  private static CommittedOffset committed(TopicPartition source, PartitionRecord record) {
    CommittedOffset.Builder one = CommittedOffset.newBuilder().setSource(source);
    if (record.hasCommittedOffset()) {
      one.setOffset(record.getCommittedOffset()).setNote(record.getNote());
    }
    return one.build();
  }
}
