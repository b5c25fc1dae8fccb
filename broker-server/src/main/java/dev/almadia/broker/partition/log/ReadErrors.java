// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.v1.ErrorReason;
import java.util.function.Function;

/** The errors for offsets of one partition that this broker cannot read. Any thread. */
record ReadErrors(BrokerContext broker, long raftGroupId) {
  /** An error that all clients retry. */
  BrokerException pending(long fromOffset, long toOffset, String what) {
    return of(ErrorReason.ERROR_REASON_SEGMENT_PENDING, fromOffset, toOffset, known -> what);
  }

  /** An error that needs a person. */
  BrokerException corrupt(long fromOffset, long toOffset, String what) {
    return of(
        ErrorReason.ERROR_REASON_DATA_CORRUPTION,
        fromOffset,
        toOffset,
        known ->
            what
                + ". Read on at offset "
                + toOffset
                + ", or see 'almadia cluster health'; the last resort is 'almadia partitions give-up "
                + known.topic().name()
                + " "
                + known.partition().partition()
                + "'");
  }

  /** Where a reader can go on after one of these errors; 0 for any other error. */
  static long endOf(BrokerException failure) {
    return Long.parseLong(failure.error().metadata().getOrDefault("to_offset", "0"));
  }

  /** A reader is told the file's name. Only health and the broker's log say where it lies. */
  static String withoutFolders(String text) {
    return text.replaceAll("(?<![^ (])/\\S*/", "");
  }

  private BrokerException of(
      ErrorReason reason,
      long fromOffset,
      long toOffset,
      Function<MetadataImage.PartitionOfTopic, String> what) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    if (known == null) {
      return new BrokerException(LeaderReads.noLeader(broker, raftGroupId));
    }
    String topic = known.topic().name();
    int partition = known.partition().partition();
    return new BrokerException(
        BrokerError.of(
            reason,
            "Offsets "
                + fromOffset
                + " to "
                + (toOffset - 1)
                + " of partition "
                + partition
                + " of topic '"
                + topic
                + "' "
                + withoutFolders(what.apply(known)),
            "topic",
            topic,
            "partition",
            partition,
            "broker_id",
            broker.brokerId(),
            "from_offset",
            fromOffset,
            "to_offset",
            toOffset));
  }
}
