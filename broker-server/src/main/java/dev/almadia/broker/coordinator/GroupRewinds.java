// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.cluster.GroupRewinder;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ResetGroupOffsets;
import java.util.concurrent.CompletableFuture;

/**
 * Sets consumer groups back to the end of a partition that is about to be restored. The partition
 * has no leader, so no member can move meanwhile. Any thread; nothing blocks.
 */
public final class GroupRewinds implements GroupRewinder {
  private final BrokerContext broker;
  private final GroupCalls groups;

  public GroupRewinds(BrokerContext broker, GroupCalls groups) {
    this.broker = broker;
    this.groups = groups;
  }

  @Override
  public CompletableFuture<Integer> rewind(
      PartitionOfTopic partition, long endOffset, boolean validateOnly) {
    if (broker.image().topic(TopicNames.GROUPS) == null) {
      return CompletableFuture.completedFuture(0);
    }
    Run run = new Run(GroupDescriptions.sourceOf(partition), endOffset, validateOnly);
    return groups
        .readAll(partition.topic().topicId(), null)
        .thenCompose(
            all ->
                Async.inTurn(
                    broker,
                    all.stream()
                        .flatMap(one -> one.getGroupsList().stream())
                        .map(GroupRecord::getGroup)
                        .toList(),
                    run::rewind))
        .thenApply(ok -> run.ahead);
  }

  /** One rewind. Its steps run one at a time. */
  private final class Run {
    private final GroupSource source;
    private final long endOffset;
    private final boolean validateOnly;
    private int ahead;

    Run(GroupSource source, long endOffset, boolean validateOnly) {
      this.source = source;
      this.endOffset = endOffset;
      this.validateOnly = validateOnly;
    }

    CompletableFuture<Ok> rewind(String group) {
      return groups
          .read(group, null)
          .thenCompose(
              read -> {
                PartitionRecord found =
                    read.getGroupsList().stream()
                        .flatMap(one -> one.getPartitionsList().stream())
                        .filter(one -> one.getSource().equals(source) && one.hasCommittedOffset())
                        .findFirst()
                        .orElse(PartitionRecord.getDefaultInstance());
                boolean isAhead = found.getCommittedOffset() > endOffset;
                ahead += isAhead ? 1 : 0;
                // An owner may have read beyond its commit. After a reset it starts there again.
                return !validateOnly && (isAhead || !found.getMemberId().isEmpty())
                    ? reset(group, Math.min(endOffset, found.getCommittedOffset()))
                    : CompletableFuture.completedFuture(Ok.OK);
              });
    }

    private CompletableFuture<Ok> reset(String group, long offset) {
      ResetGroupOffsets.Builder reset =
          ResetGroupOffsets.newBuilder()
              .setMetadataRevision(broker.image().revision())
              .addOffsets(
                  OffsetToCommit.newBuilder()
                      .setSource(source)
                      .setOffset(offset)
                      .setKeepsNote(true));
      return groups
          .change(GroupCommand.newBuilder().setGroup(group).setReset(reset).build(), null)
          .thenApply(
              result -> {
                for (OffsetResult one : result.getOffsetsList()) {
                  if (one.hasFailure()) {
                    throw new BrokerException(Statuses.errorOf(one.getFailure()));
                  }
                }
                return Ok.OK;
              });
    }
  }
}
