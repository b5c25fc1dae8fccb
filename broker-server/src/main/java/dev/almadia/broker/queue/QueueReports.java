// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneFigures;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetQueueGroupResponse;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Serves GetQueueGroup and ListQueueGroups. Any thread; nothing blocks. */
final class QueueReports {
  private static final int PAGE_MAX = 100;

  /** A page ends with the group that reaches this number of partitions. */
  private static final int PAGE_PARTITIONS = 2_000;

  /** How long a report waits for a partition without a leader. */
  private static final long BUDGET_MS = 1_000;

  /**
   * Only so many partitions of a group show their advice or error message, so that the answer fits.
   */
  private static final int TEXTS_MAX = 100;

  private static final int WORKERS_MAX = 100;

  /** The names in one answer, which may have 100 queues. */
  private static final int GROUP_WORKERS_MAX = 2_000;

  private final BrokerContext broker;
  private final LaneCalls calls;
  private final QueueLookup lookup;
  private final LetterCounts letters;

  QueueReports(BrokerContext broker, LaneCalls calls, QueueLookup lookup, LetterCounts letters) {
    this.broker = broker;
    this.calls = calls;
    this.lookup = lookup;
    this.letters = letters;
  }

  static QueueGroup.Builder describe(StoredQueueGroup group, Predicate<String> seesTopic) {
    QueueGroup.Builder described =
        QueueGroup.newBuilder()
            .setGroup(group.getGroup())
            .setConfig(QueueImage.withDefaults(group.getConfig()))
            .setEtag(String.valueOf(group.getRevision()));
    group.getQueuesList().stream()
        .map(StoredQueue::getTopic)
        .filter(seesTopic)
        .forEach(topic -> described.addQueuesBuilder().setTopic(topic));
    String target = group.getConfig().getDeadLetterTopic();
    if (!target.isEmpty() && !seesTopic.test(target)) {
      described.getConfigBuilder().setDeadLetterTopic(TopicNames.HIDDEN);
    }
    return described;
  }

  CompletableFuture<GetQueueGroupResponse> get(GetQueueGroupRequest request, CallContext call) {
    return lookup
        .find(request.getGroup(), call)
        .thenCompose(image -> {
          QueueGroup.Builder group =
              describe(
                  Objects.requireNonNull(image.queueGroups().get(request.getGroup())),
                  broker.access().visibleTo(call.caller())::seesTopic);
          return addFigures(image, List.of(group), true, call)
              .thenApply(done -> GetQueueGroupResponse.newBuilder().setGroup(group).build());
        });
  }

  CompletableFuture<ListQueueGroupsResponse> list(
      ListQueueGroupsRequest request, CallContext call) {
    PageBytes.checkSize(request.getPageSize());
    int most = request.getPageSize() == 0 ? PAGE_MAX : Math.min(PAGE_MAX, request.getPageSize());
    MetadataImage image = broker.image();
    Visibility visible = broker.access().visibleTo(call.caller());
    ListQueueGroupsResponse.Builder page = ListQueueGroupsResponse.newBuilder();
    int partitions = 0;
    for (StoredQueueGroup group :
        image.queueGroups().tailMap(request.getPageToken(), true).values()) {
      if (!visible.seesGroup(group.getGroup())
          || (!request.getTopic().isEmpty()
              && QueueImage.queueOf(group, request.getTopic()) == null)) {
        continue;
      }
      if (page.getGroupsCount() == most || partitions >= PAGE_PARTITIONS) {
        page.setNextPageToken(group.getGroup());
        break;
      }
      page.addGroups(describe(group, visible::seesTopic));
      partitions +=
          QueueImage.of(image, group).stream()
              .mapToInt(queue -> queue.topic().partitions().size())
              .sum();
    }
    return addFigures(
            image, request.getWithStats() ? page.getGroupsBuilderList() : List.of(), false, call)
        .thenApply(done -> page.build());
  }

  private CompletableFuture<?> addFigures(
      MetadataImage image,
      List<QueueGroup.Builder> groups,
      boolean withPartitions,
      CallContext call) {
    var counted =
        Async.all(
            groups.stream()
                .map(group -> Objects.requireNonNull(image.queueGroups().get(group.getGroup())))
                .map(letters::count)
                .toList());
    return addStats(image, groups, withPartitions, call)
        .thenAcceptBoth(
            counted,
            (done, counts) -> {
              for (int i = 0; i < groups.size(); i++) {
                if (!counts.get(i).isRefused()) {
                  long ageMs = broker.wallMillis() - counts.get(i).value().oldestMs();
                  groups.get(i).setOldestDeadLetterAgeMs(Math.max(0, ageMs));
                }
                for (QueueInfo.Builder info : groups.get(i).getQueuesBuilderList()) {
                  if (groups.get(i).getConfig().getDeadLetterTopic().equals(TopicNames.HIDDEN)) {
                    hideTarget(info.getStatsBuilder());
                    info.getPartitionsBuilderList().stream()
                        .filter(QueuePartition.Builder::hasStats)
                        .forEach(one -> hideTarget(one.getStatsBuilder()));
                  }
                  if (!counts.get(i).isRefused()) {
                    info.setDeadLetters(
                        counts.get(i).value().byTopic().getOrDefault(info.getTopic(), 0L)
                            + info.getStats().getKept());
                  }
                }
              }
            });
  }

  private static void hideTarget(QueueStats.Builder stats) {
    if (!stats.getDeadLetterAdvice().isEmpty()) {
      stats.setDeadLetterAdvice(
          "Dead letters cannot be written to a topic that you may not describe. Ask an administrator, or set another one with 'almadia queues alter --dead-letter'");
    }
  }

  private CompletableFuture<?> addStats(
      MetadataImage image,
      List<QueueGroup.Builder> groups,
      boolean withPartitions,
      CallContext call) {
    List<LaneName> lanes = new ArrayList<>();
    List<QueueInfo.Builder> owners = new ArrayList<>();
    for (QueueGroup.Builder group : groups) {
      for (QueueInfo.Builder info : group.getQueuesBuilderList()) {
        QueueImage queue =
            Objects.requireNonNull(QueueImage.find(image, group.getGroup(), info.getTopic()));
        for (PartitionImage partition : queue.topic().partitions()) {
          lanes.add(queue.lane(partition.partition()));
          owners.add(info);
        }
      }
    }
    return calls
        .report(lanes, true, call, BUDGET_MS)
        .thenAccept(reports -> {
          addActivity(owners, reports, withPartitions);
          int texts = 0;
          for (int i = 0; i < reports.size(); i++) {
            QueueInfo.Builder info = owners.get(i);
            Decision<CallLaneResponse> told = reports.get(i);
            QueuePartition report =
                told.isRefused()
                    ? QueuePartition.newBuilder()
                        .setPartition(info.getPartitionsCount())
                        .setFailure(Failures.of(told.error()))
                        .build()
                    : told.value().getReport();
            info.setStats(QueueSums.of(info.getStats(), report.getStats()))
                .setUnavailablePartitions(
                    info.getUnavailablePartitions() + (told.isRefused() ? 1 : 0));
            if (withPartitions) {
              QueuePartition brief = withoutTexts(report);
              info.addPartitions(brief.equals(report) || ++texts > TEXTS_MAX ? brief : report);
            }
          }
        });
  }

  /** The lanes of one queue follow each other. */
  @SuppressWarnings("ReferenceEquality") // builders have no other
  private static void addActivity(
      List<QueueInfo.Builder> owners,
      List<Decision<CallLaneResponse>> reports,
      boolean withWorkers) {
    int namesLeft = withWorkers ? GROUP_WORKERS_MAX : 0;
    for (int next = 0; next < owners.size(); ) {
      QueueInfo.Builder info = owners.get(next);
      List<CallLaneResponse> lanes = new ArrayList<>();
      for (; next < owners.size() && owners.get(next) == info; next++) {
        if (!reports.get(next).isRefused()) {
          lanes.add(reports.get(next).value());
        }
      }
      LaneFigures sum = QueueSums.of(lanes.stream().map(CallLaneResponse::getFigures).toList());
      sum.getWorkersList().stream()
          .limit(Math.min(WORKERS_MAX, namesLeft))
          .forEach(info::addWorkers);
      namesLeft -= info.getWorkersCount();
      info.setWorkerCount(sum.getWorkerCount());
      if (lanes.stream().allMatch(CallLaneResponse::hasFigures)) {
        info.setRates(sum.getRates())
            .setReady(sum.getReady())
            .setOldestDueAgeMs(sum.getOldestDueAgeMs())
            .setRecentDeadLetters(sum.getRecentDeadLetters());
      }
    }
  }

  private static QueuePartition withoutTexts(QueuePartition report) {
    return report.hasFailure()
        ? report.toBuilder()
            .setFailure(report.getFailure().toBuilder().clearMessage().clearMetadata())
            .build()
        : report.toBuilder()
            .setStats(report.getStats().toBuilder().clearOpenLimitAdvice().clearDeadLetterAdvice())
            .build();
  }
}
