// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.partition.core.queue.JobListing;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.JobState;
import dev.almadia.v1.ListDeadLettersResponse;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.ListJobsResponse;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import io.grpc.MethodDescriptor;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Serves ListDeadLetters and RedriveDeadLetters for a share group without a dead-letter topic,
 * whose kept jobs stand for its letters. A redrive changes the job's row, so it needs no marks and
 * no turns, and it has no copy to republish. Any thread; nothing blocks.
 */
final class KeptJobs {
  /** A page ends after so many calls of ListJobs, even if it has room. */
  private static final int PAGE_CALLS = 16;

  /** A place in the list: a topic, and the token of ListJobs there. */
  private record Token(String topic, String jobs) {
    static Token parse(String text) {
      int slash = text.indexOf('/');
      if (slash < 0 && !text.isEmpty()) {
        throw new BrokerException(PageRules.badToken(text));
      }
      return slash < 0
          ? new Token("", "")
          : new Token(text.substring(0, slash), text.substring(slash + 1));
    }

    String text() {
      return topic + "/" + jobs;
    }
  }

  private final BrokerContext broker;
  private final JobHandler jobs;
  private final LetterRedrive.Reopener reopener;

  /** The reopener must reopen only kept jobs. */
  KeptJobs(BrokerContext broker, JobHandler jobs, LetterRedrive.Reopener reopener) {
    this.broker = broker;
    this.jobs = jobs;
    this.reopener = reopener;
  }

  /** The topics of a group, by name. Throws unless the caller may read them all. */
  private List<String> topicsOf(
      StoredQueueGroup group, CallContext call, MethodDescriptor<?, ?> method) {
    List<String> topics =
        group.getQueuesList().stream().map(StoredQueue::getTopic).sorted().toList();
    QueueRights rights = new QueueRights(broker);
    topics.forEach(topic ->
        rights
            .check(call.caller(), Permission.PERMISSION_TOPIC_READ, topic, call.origin(method))
            .require());
    return topics;
  }

  CompletableFuture<ListDeadLettersResponse> list(
      StoredQueueGroup group, String token, int size, CallContext call) {
    List<String> topics = topicsOf(group, call, QueueServiceGrpc.getListDeadLettersMethod());
    return new Page(group.getGroup(), topics, size, call).fill(Token.parse(token));
  }

  /** One page of the list. One step at a time. */
  private final class Page {
    private final String group;
    private final NavigableSet<String> topics;
    private final int size;
    private final CallContext call;
    private final ListDeadLettersResponse.Builder page = ListDeadLettersResponse.newBuilder();
    private int calls;

    Page(String group, List<String> topics, int size, CallContext call) {
      this.group = group;
      this.topics = new TreeSet<>(topics);
      this.size = size;
      this.call = call;
    }

    CompletableFuture<ListDeadLettersResponse> fill(Token from) {
      String topic = topics.ceiling(from.topic);
      if (topic == null) {
        return CompletableFuture.completedFuture(page.build());
      }
      Token here = topic.equals(from.topic) ? from : new Token(topic, "");
      if (page.getDeadLettersCount() >= size
          || page.build().getSerializedSize() >= JobListing.PAGE_BYTES
          || calls++ == PAGE_CALLS) {
        return CompletableFuture.completedFuture(page.setNextPageToken(here.text()).build());
      }
      ListJobsRequest request =
          ListJobsRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic)
              .setState(JobState.JOB_STATE_DEAD)
              .setPageSize(size - page.getDeadLettersCount())
              .setPageToken(here.jobs)
              .build();
      return jobs.list(request, call).thenCompose(listed -> add(topic, listed));
    }

    private CompletableFuture<ListDeadLettersResponse> add(String topic, ListJobsResponse listed) {
      if (listed.getUnavailablePartitionsCount() > 0) {
        return Async.refused(Errors.noLeader(topic, listed.getUnavailablePartitions(0)));
      }
      listed.getJobsList().forEach(job -> page.addDeadLetters(letterOf(topic, job)));
      if (!listed.getNextPageToken().isEmpty()) {
        return fill(new Token(topic, listed.getNextPageToken()));
      }
      String next = topics.higher(topic);
      return next == null
          ? CompletableFuture.completedFuture(page.build())
          : fill(new Token(next, ""));
    }
  }

  private static DeadLetter letterOf(String topic, OpenJob job) {
    return DeadLetter.newBuilder()
        .setId(
            DeadLetterId.newBuilder()
                .setTopic(topic)
                .setPartition(job.getPartition())
                .setOffset(job.getOffset()))
        .setAppendTimeMs(job.getDeathTimeMs())
        .setTopic(topic)
        .setPartition(job.getPartition())
        .setOffset(job.getOffset())
        .setDeliveryCount(job.getDeliveryCount())
        .setReason(job.getLastError().isEmpty() ? DeadLetters.LOST_REASON : job.getLastError())
        .build();
  }

  CompletableFuture<RedriveDeadLettersResponse> redrive(
      StoredQueueGroup group, RedriveDeadLettersRequest request, CallContext call) {
    Features.check(Feature.KEPT_JOBS, broker.image()).require();
    List<String> topics = topicsOf(group, call, QueueServiceGrpc.getRedriveDeadLettersMethod());
    if (!request.getAll()) {
      List<DeadLetterId> ids =
          request.getIdsList().stream().map(id -> withTopic(id, topics)).toList();
      return new Redrive(request, call).run(ids, "");
    }
    return new Page(group.getGroup(), topics, RedriveCursor.WINDOW, call)
        .fill(Token.parse(request.getPageToken()))
        .thenCompose(page ->
            new Redrive(request, call)
                .run(
                    page.getDeadLettersList().stream().map(DeadLetter::getId).toList(),
                    page.getNextPageToken()));
  }

  private static DeadLetterId withTopic(DeadLetterId id, List<String> topics) {
    String topic =
        id.getTopic().isEmpty() && topics.size() == 1 ? topics.getFirst() : id.getTopic();
    if (!topics.contains(topic)) {
      throw new BrokerException(
          Errors.invalid(
              "ids.topic",
              topic,
              "must be a topic of the group; name each job as 'almadia queues dead-letters' shows it"));
    }
    return id.toBuilder().setTopic(topic).build();
  }

  /** One call of RedriveDeadLetters, which takes one partition after the other. */
  private final class Redrive {
    private final RedriveDeadLettersRequest request;
    private final CallContext call;
    private final RedriveDeadLettersResponse.Builder answer =
        RedriveDeadLettersResponse.newBuilder();

    Redrive(RedriveDeadLettersRequest request, CallContext call) {
      this.request = request;
      this.call = call;
    }

    CompletableFuture<RedriveDeadLettersResponse> run(List<DeadLetterId> ids, String nextToken) {
      Map<DeadLetterId, List<DeadLetterId>> byLane =
          ids.stream()
              .collect(
                  Collectors.groupingBy(
                      id -> id.toBuilder().clearOffset().build(),
                      LinkedHashMap::new,
                      Collectors.toList()));
      return Async.inTurn(
              broker,
              List.copyOf(byLane.values()),
              request.getValidateOnly() ? this::validate : this::reopen)
          .thenApply(done -> answer.setNextPageToken(nextToken).build());
    }

    private CompletableFuture<Ok> validate(List<DeadLetterId> ids) {
      if (request.getAll()) {
        answer.setLeft(answer.getLeft() + ids.size());
        return CompletableFuture.completedFuture(Ok.OK);
      }
      return Async.inTurn(broker, ids, this::validateOne);
    }

    private CompletableFuture<Ok> validateOne(DeadLetterId id) {
      ListJobsRequest first =
          ListJobsRequest.newBuilder()
              .setGroup(request.getGroup())
              .setTopic(id.getTopic())
              .setPartition(id.getPartition())
              .setPageSize(1)
              .setPageToken(JobHandler.tokenOf(id.getPartition(), id.getOffset()))
              .build();
      return jobs.list(first, call)
          .thenApply(listed -> {
            if (listed.getUnavailablePartitionsCount() > 0) {
              throw new BrokerException(Errors.noLeader(id.getTopic(), id.getPartition()));
            }
            if (listed.getJobsList().stream()
                .anyMatch(job ->
                    job.getOffset() == id.getOffset()
                        && job.getState() == JobState.JOB_STATE_DEAD)) {
              answer.setLeft(answer.getLeft() + 1);
            } else {
              answer.setSkipped(answer.getSkipped() + 1);
            }
            return Ok.OK;
          });
    }

    private CompletableFuture<Ok> reopen(List<DeadLetterId> ids) {
      if (!answer.getRetryPageToken().isEmpty()) {
        // The retry comes to these later. It would take a job again that has died meanwhile.
        answer.setLeft(answer.getLeft() + ids.size());
        return CompletableFuture.completedFuture(Ok.OK);
      }
      RedriveRequest redrive =
          RedriveRequest.newBuilder()
              .setGroup(request.getGroup())
              .setTopic(ids.getFirst().getTopic())
              .setPartition(ids.getFirst().getPartition())
              .addAllOffsets(ids.stream().map(DeadLetterId::getOffset).toList())
              .build();
      return Async.decided(reopener.reopen(redrive, call))
          .thenApply(result -> {
            for (int i = 0; i < ids.size(); i++) {
              if (result.isRefused()) {
                leave(
                    "The redrive of "
                        + nameOf(ids.get(i))
                        + " failed, so try it again: "
                        + result.error().message());
              } else {
                count(ids.get(i), result.value().getOutcomes(i));
              }
            }
            return Ok.OK;
          });
    }

    private void count(DeadLetterId id, RedriveOutcome outcome) {
      switch (outcome) {
        case REDRIVE_OUTCOME_REOPENED -> {
          answer.setRedriven(answer.getRedriven() + 1);
          if (!request.getAll()) {
            answer.addReopened(nameOf(id));
          }
        }
        case REDRIVE_OUTCOME_UNFINISHED, REDRIVE_OUTCOME_GONE ->
            answer.setSkipped(answer.getSkipped() + 1);
        case REDRIVE_OUTCOME_LATER, REDRIVE_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> {
          if (request.getAll() && answer.getRetryPageToken().isEmpty()) {
            answer.setRetryPageToken(
                new Token(id.getTopic(), JobHandler.tokenOf(id.getPartition(), id.getOffset()))
                    .text());
          }
          leave(LetterRedrive.noRoomFor(nameOf(id)));
        }
      }
    }

    private void leave(String advice) {
      answer
          .setLeft(answer.getLeft() + 1)
          .setAdvice(answer.getAdvice().isEmpty() ? advice : answer.getAdvice());
    }
  }

  private static String nameOf(DeadLetterId id) {
    return LetterRedrive.nameOf(id.getTopic(), id.getPartition(), id.getOffset());
  }
}
