// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadRecord;
import dev.almadia.kafka.mirror.KafkaTarget;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.ResolvedOffset;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The way of one promoted topic's new records back to Kafka. */
final class TopicReturn {
  private final String topic;
  private final AlmadiaClient client;
  private final KafkaTarget kafka;
  private final List<Rest> rests = new ArrayList<>();

  /** The offsets of a partition that Kafka lacks. */
  private record Rest(int partition, long fromOffset, long endOffset) {}

  private interface Pages {
    void take(long firstOffset, List<Record> records) throws IOException;
  }

  /** Reads all that it will copy, and refuses a topic whose offsets cannot be kept. */
  TopicReturn(AlmadiaClient client, KafkaTarget kafka, MirrorTopic promoted) throws IOException {
    this.client = client;
    this.kafka = kafka;
    topic = promoted.getTopic();
    if (!MirrorView.isPromoted(promoted)) {
      throw refusal(
          " is "
              + MirrorView.state(promoted)
              + ", so its offsets may mean other records on Kafka; see 'almadia mirrors describe'");
    }
    List<ResolvedOffset> here = bounds();
    List<Long> there = kafka.ends(topic);
    if (here.size() != there.size()) {
      throw refusal(
          " has "
              + Units.count(here.size(), "partition")
              + " here, and "
              + there.size()
              + " on Kafka");
    }
    for (ResolvedOffset bounds : here) {
      int number = bounds.getPartition();
      Rest rest = new Rest(number, there.get(number), bounds.getHighWatermark());
      check(
          rest,
          bounds.getLogStartOffset(),
          number < promoted.getPartitionsCount()
              ? promoted.getPartitions(number).getWriteOffset()
              : 0);
      rests.add(rest);
    }
  }

  private void check(Rest rest, long startOffset, long ownFrom) throws IOException {
    String place = "/" + rest.partition;
    long first = Math.max(startOffset, ownFrom);
    if (rest.fromOffset < first) {
      throw refusal(
          place
              + " ends at offset "
              + rest.fromOffset
              + " on Kafka, and its new records begin at "
              + first);
    }
    if (rest.fromOffset > rest.endOffset
        || (rest.fromOffset > ownFrom && (rest.fromOffset == startOffset || !resumes(rest)))) {
      throw refusal(
          place + " has other records on Kafka, in the offsets " + ownFrom + ":" + rest.fromOffset);
    }
    long gap = read(rest, (offset, records) -> {});
    if (gap < rest.endOffset) {
      throw refusal(
          place
              + " has no record at offset "
              + gap
              + ", as after a transaction, and Kafka cannot skip an offset; see 'Rollback' in docs/mirrors.md");
    }
  }

  private CliException refusal(String why) {
    return new CliException(ExitCode.PRECONDITION, "nothing was written: " + topic + why);
  }

  private List<ResolvedOffset> bounds() {
    return client
        .admin()
        .resolveOffsets(
            topic, List.of(), Position.newBuilder().setLatest(Latest.getDefaultInstance()).build())
        .stream()
        .sorted(Comparator.comparingInt(ResolvedOffset::getPartition))
        .toList();
  }

  /** Whether Kafka's last record is one that an earlier run has copied. */
  private boolean resumes(Rest rest) throws IOException {
    List<Record> last = new ArrayList<>();
    long offset = rest.fromOffset - 1;
    return read(
                new Rest(rest.partition, offset, offset + 1),
                (first, records) -> last.addAll(records))
            > offset
        && kafka.has(topic, rest.partition, offset, last.get(0));
  }

  /** Reads up to the end or the first gap, and returns that offset. */
  private long read(Rest rest, Pages pages) throws IOException {
    long offset = rest.fromOffset;
    while (offset < rest.endOffset) {
      var request =
          FetchRequest.newBuilder()
              .setTopic(topic)
              .setPartition(rest.partition)
              .setPosition(Position.newBuilder().setOffset(offset))
              .setEndOffset(rest.endOffset);
      List<Record> records = new ArrayList<>();
      for (ReadRecord read : client.reader().fetch(request.build()).records()) {
        if (read.offset() == offset + records.size()) {
          records.add(read.record().toBuilder().setTimestampMs(read.timestampMs()).build());
        }
      }
      if (records.isEmpty()) {
        break;
      }
      pages.take(offset, records);
      offset += records.size();
    }
    return offset;
  }

  long records() {
    return rests.stream().mapToLong(rest -> rest.endOffset - rest.fromOffset).sum();
  }

  void copy() throws IOException {
    List<Long> reached = new ArrayList<>();
    for (Rest rest : rests) {
      reached.add(read(rest, (offset, page) -> kafka.append(topic, rest.partition, offset, page)));
    }
    if (!reached.equals(bounds().stream().map(ResolvedOffset::getHighWatermark).toList())) {
      throw new IOException(topic + " has changed here meanwhile; stop its producers");
    }
  }
}
