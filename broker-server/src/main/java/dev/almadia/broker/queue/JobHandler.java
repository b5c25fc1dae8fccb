// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.partition.core.queue.JobListing;
import dev.almadia.broker.partition.core.queue.JobNotes;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.v1.ChangeJobRequest;
import dev.almadia.v1.ChangeJobResponse;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.ListJobsResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Serves ListJobs and ChangeJob. Any thread; nothing blocks. */
final class JobHandler {
  private static final int PAGE_DEFAULT = 100;
  private static final int PAGE_MAX = 1_000;

  /** A page ends after this time, even if it has room. */
  private static final long PAGE_MS = 500;

  /** A partition that is silent for so long is passed over. */
  private static final long SILENCE_MS = 2_000;

  /** The partition and the offset at which a page begins. */
  private static final Pattern TOKEN = Pattern.compile("([0-9]{1,9}):([0-9]{1,18})");

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LaneCalls calls;
  private final QueueLookup lookup;

  JobHandler(Leaders leaders, LaneCalls calls, QueueLookup lookup) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.calls = calls;
    this.lookup = lookup;
  }

  CompletableFuture<ListJobsResponse> list(ListJobsRequest request, CallContext call) {
    List<Integer> named = request.hasPartition() ? List.of(request.getPartition()) : List.of();
    return Async.ifAccepted(
            QueueChecks.check(request),
            ok -> lookup.find(request.getGroup(), request.getTopic(), named, call))
        .thenCompose(queue -> {
          Page page = new Page(queue, request, call);
          page.next();
          return page.answer;
        });
  }

  /**
   * The outcomes of those of the request's jobs that are not finished, by offset; linearizable.
   * Until the upgrade is finished, a lane may not know the call, and the answer is empty.
   */
  CompletableFuture<Map<Long, RedriveOutcome>> probe(RedriveRequest request, CallContext call) {
    if (!Features.isUsed(Feature.REDRIVE_OPTIONS, broker.image())) {
      return CompletableFuture.completedFuture(Map.of());
    }
    return lookup
        .find(request.getGroup(), request.getTopic(), List.of(request.getPartition()), call)
        .thenCompose(queue ->
            calls.call(
                CallLaneRequest.newBuilder()
                    .setLane(queue.lane(request.getPartition()))
                    .setProbe(request)
                    .build(),
                leaders.budget(call.deadline()),
                Retryable::isForRepeatable))
        .thenApply(probed -> {
          Map<Long, RedriveOutcome> outcomes = new HashMap<>();
          for (int i = 0; i < request.getOffsetsCount(); i++) {
            outcomes.put(request.getOffsets(i), probed.getRedriven().getOutcomes(i));
          }
          outcomes.values().removeIf(RedriveOutcome.REDRIVE_OUTCOME_UNSPECIFIED::equals);
          return outcomes;
        });
  }

  /** The token of the page that begins at a job. */
  static String tokenOf(int partition, long offset) {
    return partition + ":" + offset;
  }

  /** It is not repeated after a lost answer, because it could end the next worker's lease. */
  CompletableFuture<ChangeJobResponse> change(ChangeJobRequest request, CallContext call) {
    return Async.ifAccepted(
            QueueChecks.check(request),
            ok ->
                lookup.find(
                    request.getGroup(), request.getTopic(), List.of(request.getPartition()), call))
        .thenCompose(queue -> {
          CallLaneRequest.Builder change =
              CallLaneRequest.newBuilder().setLane(queue.lane(request.getPartition()));
          change
              .getChangeJobBuilder()
              .setRequest(
                  request.toBuilder()
                      .setReason(JobNotes.cut(request.getReason(), JobNotes.ERROR_CHARS_MAX)))
              .setPrincipal(call.caller().principal());
          return calls.call(
              change.build(), leaders.budget(call.deadline()), Retryable::is, call.context());
        })
        .thenApply(changed -> ChangeJobResponse.newBuilder().setJob(changed.getJobs(0)).build());
  }

  /** One call of ListJobs, which asks one lane after the other. */
  private final class Page {
    private final CompletableFuture<ListJobsResponse> answer = new CompletableFuture<>();
    private final ListJobsResponse.Builder page = ListJobsResponse.newBuilder();
    private final Deadline until = broker.deadlineAfter(PAGE_MS);
    private final QueueImage queue;
    private final ListJobsRequest request;
    private final CallContext call;
    private final int size;
    private final int endPartition;
    private int partition;
    private long offset;
    private long bytes;

    Page(QueueImage queue, ListJobsRequest request, CallContext call) {
      this.queue = queue;
      this.request = request;
      this.call = call;
      size = request.getPageSize() == 0 ? PAGE_DEFAULT : Math.min(PAGE_MAX, request.getPageSize());
      partition = request.getPartition();
      endPartition = request.hasPartition() ? partition + 1 : queue.topic().partitions().size();
      if (!request.getPageToken().isEmpty()) {
        var token = TOKEN.matcher(request.getPageToken());
        int named = token.matches() ? Integer.parseInt(token.group(1)) : -1;
        if (named < partition || named >= endPartition) {
          throw new BrokerException(PageRules.badToken(request.getPageToken()));
        }
        partition = named;
        offset = Long.parseLong(token.group(2));
      }
    }

    void next() {
      CallLaneRequest.Builder part = CallLaneRequest.newBuilder().setLane(queue.lane(partition));
      part.getListJobsBuilder()
          .setFromOffset(offset)
          .setRequest(request.toBuilder().setPageSize(size - page.getJobsCount()));
      RetryBudget budget =
          RetryBudget.of(broker, call.deadline(), until.timeRemaining(TimeUnit.MILLISECONDS));
      Async.whenDone(
          Async.waitAtMost(
              broker,
              Async.decided(calls.call(part.build(), budget, Retryable::isForRepeatable)),
              SILENCE_MS,
              Decision.refuse(Errors.noLeader(request.getTopic(), partition))),
          // Local lanes answer at once, and thousands of them would exhaust the stack.
          listed -> Async.schedule(broker, () -> add(listed), 0),
          error -> answer.completeExceptionally(new BrokerException(error)));
    }

    private void add(Decision<CallLaneResponse> listed) {
      if (listed.isRefused()) {
        page.addUnavailablePartitions(partition);
      } else {
        page.addAllJobs(listed.value().getJobsList());
        bytes += listed.value().getSerializedSize();
      }
      boolean hasMore = !listed.isRefused() && listed.value().hasNextJobOffset();
      offset = hasMore ? listed.value().getNextJobOffset() : 0;
      partition += hasMore ? 0 : 1;
      if (partition == endPartition) {
        answer.complete(page.build());
      } else if (page.getJobsCount() >= size
          || bytes >= JobListing.PAGE_BYTES
          || until.isExpired()) {
        answer.complete(page.setNextPageToken(tokenOf(partition, offset)).build());
      } else {
        next();
      }
    }
  }
}
