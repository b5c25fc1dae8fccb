// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ChangeJobRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListDeadLettersResponse;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.ListJobsResponse;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.ResetQueueResponse;
import dev.almadia.v1.UpdateQueueGroupRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;

/**
 * Administers queue groups; see {@link Admin#queues}. Thread-safe. Each call blocks for at most the
 * client's timeout, and throws {@link AlmadiaException} on failure.
 */
public final class QueueAdmin {
  private final UnaryCalls calls;
  private final Duration timeout;

  QueueAdmin(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, QueueClient.ATTEMPT);
  }

  /** Creates a group that starts at the earliest records of its topics. */
  public QueueGroup create(String group, QueueConfig config, String... topics) {
    return create(
        CreateQueueGroupRequest.newBuilder()
            .setGroup(group)
            .setConfig(config)
            .addAllTopics(List.of(topics))
            .build());
  }

  /** Creates a group, or fails with QUEUE_EXISTS. */
  public QueueGroup create(CreateQueueGroupRequest request) {
    return calls.write(QueueServiceGrpc.getCreateQueueGroupMethod(), request, timeout).getGroup();
  }

  /** Changes the settings that the request sets, and adds or removes topics. */
  public QueueGroup update(UpdateQueueGroupRequest request) {
    return calls.write(QueueServiceGrpc.getUpdateQueueGroupMethod(), request, timeout).getGroup();
  }

  /** Stops leasing records. Workers can still settle those that they hold. */
  public QueueGroup pause(String group) {
    return setPaused(group, true);
  }

  /** Lets a paused group lease records again. */
  public QueueGroup resume(String group) {
    return setPaused(group, false);
  }

  private QueueGroup setPaused(String group, boolean isPaused) {
    return update(
        UpdateQueueGroupRequest.newBuilder()
            .setGroup(group)
            .setConfig(QueueConfig.newBuilder().setPaused(isPaused))
            .build());
  }

  /** Deletes a group with its progress. The records stay. */
  public void delete(String group) {
    DeleteQueueGroupRequest request = DeleteQueueGroupRequest.newBuilder().setGroup(group).build();
    var unused = calls.write(QueueServiceGrpc.getDeleteQueueGroupMethod(), request, timeout);
  }

  /** Describes a group, with the figures of each partition. */
  public QueueGroup get(String group) {
    GetQueueGroupRequest request = GetQueueGroupRequest.newBuilder().setGroup(group).build();
    return read(QueueServiceGrpc.getGetQueueGroupMethod(), request).getGroup();
  }

  /**
   * Lists groups by name. Reads all pages.
   *
   * @param topic only groups on this topic; empty for all
   * @param withStats whether to ask the partitions for each queue's figures
   */
  public List<QueueGroup> list(String topic, boolean withStats) {
    ListQueueGroupsRequest.Builder request =
        ListQueueGroupsRequest.newBuilder().setTopic(topic).setWithStats(withStats);
    return Pages.readAll(
        token ->
            read(QueueServiceGrpc.getListQueueGroupsMethod(), request.setPageToken(token).build()),
        ListQueueGroupsResponse::getGroupsList,
        ListQueueGroupsResponse::getNextPageToken);
  }

  /** Starts a queue anew, or with {@code validate_only} only tells where it would start. */
  public ResetQueueResponse reset(ResetQueueRequest request) {
    var method = QueueServiceGrpc.getResetQueueMethod();
    return request.getValidateOnly()
        ? read(method, request)
        : calls.write(method, request, timeout);
  }

  /**
   * Delivers finished records again. The call is not repeated after a lost answer, because a worker
   * may have finished them a second time.
   *
   * @param offsets 1 to 1,000 offsets in the queue's own topic
   * @return one outcome for each offset, in order
   */
  public List<RedriveOutcome> redrive(
      String group, String topic, int partition, List<Long> offsets) {
    RedriveRequest request =
        RedriveRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setPartition(partition)
            .addAllOffsets(offsets)
            .build();
    return calls.write(QueueServiceGrpc.getRedriveMethod(), request, timeout).getOutcomesList();
  }

  /** Reads one page of a queue's open records. More may follow while the answer has a token. */
  public ListJobsResponse jobs(ListJobsRequest request) {
    return read(QueueServiceGrpc.getListJobsMethod(), request);
  }

  /**
   * Ends the lease or the wait of an open record, so that it is delivered now.
   *
   * @return the job as it was before
   */
  public OpenJob releaseJob(String group, String topic, int partition, long offset) {
    return change(job(group, topic, partition, offset).setChange(JobChange.JOB_CHANGE_RELEASE));
  }

  /**
   * Makes an open record dead, whoever holds it. Without a dead-letter topic it is discarded.
   *
   * @param reason the dead letter's message; empty for who rejected it, and its last error
   * @return the job as it was before
   */
  public OpenJob rejectJob(String group, String topic, int partition, long offset, String reason) {
    return change(
        job(group, topic, partition, offset)
            .setChange(JobChange.JOB_CHANGE_REJECT)
            .setReason(reason));
  }

  private static ChangeJobRequest.Builder job(
      String group, String topic, int partition, long offset) {
    return ChangeJobRequest.newBuilder()
        .setGroup(group)
        .setTopic(topic)
        .setPartition(partition)
        .setOffset(offset);
  }

  private OpenJob change(ChangeJobRequest.Builder request) {
    return calls.write(QueueServiceGrpc.getChangeJobMethod(), request.build(), timeout).getJob();
  }

  /**
   * Reads one page of the dead letters that were not redriven. More may follow while the answer has
   * a token.
   */
  public ListDeadLettersResponse deadLetters(ListDeadLettersRequest request) {
    return read(QueueServiceGrpc.getListDeadLettersMethod(), request);
  }

  /**
   * Delivers the originals of dead letters again, and marks the letters as done. With {@code all},
   * repeat the call with the answer's token until there is none.
   */
  public RedriveDeadLettersResponse redriveDeadLetters(RedriveDeadLettersRequest request) {
    return calls.write(QueueServiceGrpc.getRedriveDeadLettersMethod(), request, timeout);
  }
}
