// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.PageComparison;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.Permission;
import dev.almadia.v1.VerifyMirrorRequest;
import dev.almadia.v1.VerifyMirrorResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves VerifyMirror at the partition's leader. Any thread. */
final class MirrorVerifier {
  private static final int PAGE_BYTES = 1 << 20;

  /** A mirror that follows gets this long to copy what the source has just reported. */
  private static final long CATCH_UP_MS = 1_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final Sources sources;
  private final MirrorContext context;

  MirrorVerifier(Leaders leaders, MirrorContext context) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.partitions = context.parts().partitions();
    this.sources = context.sources();
    this.context = context;
  }

  CompletableFuture<VerifyMirrorResponse> verify(VerifyMirrorRequest request, CallContext call) {
    return broker
        .metadataBarrier(call.deadline())
        .thenCompose(ok -> {
          MetadataImage image = broker.image();
          Mirror mirror = MirrorSpecs.find(image, request.getMirror()).value().getMirror();
          TopicImage topic = MirrorSpecs.topicOf(image, mirror, request.getTopic()).value();
          return leaders
              .unary(MirrorServiceGrpc.getVerifyMirrorMethod(), request, Forwarder.Effect.READ)
              .serving(call)
              .about(topic)
              .start(
                  leaders.budget(call.deadline()),
                  () -> leaders.route(topic, request.getPartition(), call.hop()),
                  new Page(mirror, topic, request, call)::verify);
        });
  }

  private static CompletableFuture<VerifyMirrorResponse.Builder> differs(String how) {
    return CompletableFuture.completedFuture(VerifyMirrorResponse.newBuilder().setDifference(how));
  }

  private static CompletableFuture<VerifyMirrorResponse.Builder> skipTo(long offset) {
    return CompletableFuture.completedFuture(
        VerifyMirrorResponse.newBuilder().setNextOffset(offset));
  }

  private final class Page {
    private final Mirror mirror;
    private final TopicImage topic;
    private final VerifyMirrorRequest request;
    private final CallContext call;

    Page(Mirror mirror, TopicImage topic, VerifyMirrorRequest request, CallContext call) {
      this.mirror = mirror;
      this.topic = topic;
      this.request = request;
      this.call = call;
    }

    CompletableFuture<VerifyMirrorResponse> verify(Route.Local leader) {
      Partition partition = partitions.get(leader.raftGroupId());
      return sources
          .of(mirror)
          .describe(List.of(topic.name()))
          .thenCompose(description ->
              partition
                  .confirmLeader()
                  .thenCompose(view -> {
                    long end =
                        Math.min(view.highWatermark(), partition.mirrorState().getCopiedOffset());
                    return read(partition, view, end, description.topics().get(topic.name()))
                        .thenApply(page -> page.setEndOffset(end).build());
                  }))
          .thenCompose(page -> Async.startOn(context.timer(), () -> note(leader, page)));
    }

    /** Timer thread only. */
    private CompletableFuture<VerifyMirrorResponse> note(
        Route.Local leader, VerifyMirrorResponse page) {
      context.fetchers().compared(leader.raftGroupId(), request.getFromOffset(), page);
      return CompletableFuture.completedFuture(page);
    }

    private CompletableFuture<VerifyMirrorResponse.Builder> read(
        Partition partition, GroupView view, long end, @Nullable SourceTopic source) {
      MirrorNote mismatch = SourceTopic.mismatch(topic, source);
      if (mismatch != null) {
        return differs(mismatch.getMessage());
      }
      SourcePartition there = Objects.requireNonNull(source).partition(request.getPartition());
      long start = view.logStartOffset();
      // After the promotion, this cluster's own retention moves the start.
      if (request.getFromOffset() >= start || !topic.isMirrored()) {
        return fetch(partition, view, end, there);
      }
      return sources
          .of(mirror)
          .ranges(List.of(there))
          .thenCompose(ranges -> {
            SourceRange range = ranges.get(there);
            if (range == null) {
              throw MirrorErrors.ofSource(
                  MirrorCode.SOURCE_UNREACHABLE.note(
                      "the partition's leader on the source does not answer"));
            }
            return range.start() < start
                ? differs(Completeness.startsLater(range.start(), start))
                : fetch(partition, view, end, there);
          });
    }

    private CompletableFuture<VerifyMirrorResponse.Builder> fetch(
        Partition partition, GroupView view, long end, SourcePartition there) {
      long from = Math.max(request.getFromOffset(), view.logStartOffset());
      if (from >= end) {
        return skipTo(end);
      }
      var read = new MirrorSource.Read(there, from);
      return sources
          .of(mirror)
          .fetch(List.of(read), PAGE_BYTES, 0)
          .thenCompose(answers -> {
            if (answers.get(0) instanceof Fetched.Failed failed) {
              throw MirrorErrors.ofSource(failed.note());
            }
            if (answers.get(0) instanceof Fetched.OutOfRange outside) {
              return outside.range().start() > from
                  ? skipTo(outside.range().start())
                  : differs("the source ends at offset " + outside.range().end());
            }
            return compare(
                partition,
                view,
                new Scan.Range(from, 0, PAGE_BYTES).until(end),
                (Fetched.Records) answers.get(0));
          });
    }

    private CompletableFuture<VerifyMirrorResponse.Builder> compare(
        Partition partition, GroupView view, Scan.Range range, Fetched.Records fetched) {
      boolean isCompacted = TopicCompaction.isOn(topic.config());
      boolean showsKeys =
          broker.access().allows(call.caller(), Permission.PERMISSION_TOPIC_READ, topic.name());
      long sourceEnd = fetched.range().stableEnd();
      CompletableFuture<Decision.Ok> waited = new CompletableFuture<>();
      partition.await(
          now -> !isCompacted || !topic.isMirrored() || partition.appliedEnd(now) >= sourceEnd,
          broker.deadlineAfter(CATCH_UP_MS),
          call.context(),
          () -> waited.complete(Decision.Ok.OK));
      return waited.thenCompose(ok ->
          partition.read(
              partitions.filterLane(),
              () -> {
                LocalBatches local = LocalBatches.committed(partition, view, range);
                var keys =
                    isCompacted
                        ? new LocalKeys(
                            partition, partition.mirrorState().getCopiedOffset() >= sourceEnd)
                        : null;
                return new PageComparison(
                        range.offset(),
                        Math.min(range.endOffset(), local.nextOffset()),
                        keys,
                        showsKeys)
                    .run(local.batches(), fetched);
              }));
    }
  }

  private record LocalKeys(Partition partition, boolean isCaughtUp)
      implements PageComparison.Compacted {
    @Override
    public boolean covers(long offset) {
      return offset < partition.segments().list().endOffset();
    }

    @Override
    public boolean isSuperseded(ByteString key, long offset) {
      Partition.Latest latest = partition.latest(key);
      return latest == null || latest.isTombstone() || latest.batch().firstOffset() > offset;
    }
  }
}
