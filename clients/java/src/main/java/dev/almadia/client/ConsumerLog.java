// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.TopicPartition;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Logs why a consumer makes no progress, and what to do. Thread-safe. */
final class ConsumerLog {
  private static final int TRIES_OF_A_STUCK_RECORD = 5;

  private final FailureLog failures =
      new FailureLog(LoggerFactory.getLogger(GroupConsumer.class), System::nanoTime);
  private final String consumer;
  private final OutageLog outage;

  ConsumerLog(String group, TimeoutClock clock) {
    this.consumer = "a consumer of group '" + group + "'";
    this.outage = new OutageLog(failures, clock, consumer);
  }

  void stopped(TopicPartition partition, long offset, Throwable failure) {
    String what =
        consumer
            + " has stopped "
            + placeOf(partition.getTopic(), partition.getPartition(), offset);
    String remedy = "Fix the cause and call resume, or call seek to go on elsewhere";
    if (failure instanceof AlmadiaException known) {
      failures.warn(what, known, remedy);
    } else {
      failures.warn(what, what + ", because its handler threw. " + remedy, failure);
    }
  }

  void stillStopped(List<TopicPartition> partitions) {
    TopicPartition first = partitions.get(0);
    failures.write(
        consumer
            + " still has stopped partitions: "
            + partitions.size()
            + ", among them partition "
            + first.getPartition()
            + " of '"
            + first.getTopic()
            + "'. Their records wait until a retry succeeds, or you call resume or seek",
        null);
  }

  void notGivenBack(AlmadiaException why) {
    failures.warn(
        consumer + " could not give its unprocessed records back",
        why,
        "The next owner of their partition will not get them");
  }

  /** Of the records that soon succeed, it logs only one. It names each that keeps failing. */
  void retried(ConsumedRecord record, int tries, Throwable failure) {
    String place = placeOf(record.topic(), record.partition(), record.offset());
    failures.warn(
        tries < TRIES_OF_A_STUCK_RECORD
            ? record.topic() + "/" + record.partition() + failure.getClass()
            : place,
        "the handler of "
            + consumer
            + " failed in "
            + place
            + ". The partition waits until a retry succeeds, or a seek skips the record",
        failure);
  }

  void turnFailed(Throwable failure) {
    failures.warn("turn" + failure.getClass(), consumer + " has failed, and tries again", failure);
  }

  void callbackFailed(String name, TopicPartition partition, Throwable failure) {
    failures.warn(
        name + failure.getClass(),
        "the "
            + name
            + " of "
            + consumer
            + " threw for partition "
            + partition.getPartition()
            + " of '"
            + partition.getTopic()
            + "'",
        failure);
  }

  void outputFailed(AlmadiaException why) {
    failures.warn(
        consumer + " could not commit, because a record that its client sent has failed",
        why,
        "The uncommitted records come again. To go on despite such a failure, wait for the future of send and catch it");
  }

  void closedUncommitted() {
    failures.write(
        consumer
            + " has closed before a broker confirmed its last commit. The next owner of its partitions may repeat records",
        null);
  }

  void dropped() {
    failures.write(
        consumer + " was dropped without a close, and leaves its group. Close it to do so at once",
        null);
  }

  void skipped(TopicPartition partition, long fromOffset, long toOffset) {
    failures.warn(
        "loss in " + partition.getTopic() + "/" + partition.getPartition(),
        consumer
            + " skips up to "
            + (toOffset - fromOffset)
            + " records of "
            + placeOf(partition.getTopic(), partition.getPartition(), fromOffset)
            + ", which were removed before it read them. Raise the topic's retention, or read faster",
        null);
  }

  void missedDeletes(TopicPartition partition) {
    failures.warn(
        "deletes of " + partition.getTopic(),
        consumer
            + " has missed tombstones of '"
            + partition.getTopic()
            + "', which compaction has removed. "
            + TombstoneWatch.REMEDY,
        null);
  }

  void waitsFor(String topic) {
    failures.warn(
        topic,
        consumer
            + " waits for topic '"
            + topic
            + "', which does not exist. Check the name, or create the topic",
        null);
  }

  void disconnected(AlmadiaException why) {
    boolean unused = outage.maybeLogFailure(why);
  }

  void connected() {
    boolean unused = outage.maybeLogEnd();
  }

  void ended(AlmadiaException why) {
    failures.warn(
        consumer + " has ended",
        why,
        "Fix the cause and create a new consumer; ended() reports such failures");
  }

  private static String placeOf(String topic, int partition, long offset) {
    return "partition " + partition + " of '" + topic + "' at offset " + offset;
  }
}
