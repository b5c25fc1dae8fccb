// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Batches;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Reader;
import dev.almadia.history.Admin;
import dev.almadia.history.Call;
import dev.almadia.history.FinalRead;
import dev.almadia.history.Operation;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Resolve;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TrimPartitionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Blocking calls of the Java client, recorded in a history. A call that fails throws an {@link
 * AlmadiaException}, and may be repeated. One thread at a time.
 *
 * @param number the client's number in the history
 */
record RecordedCalls(AlmadiaClient client, Recorder recorder, int number, long session) {
  private static final int FETCH_BYTES = 3 << 20;
  private static final int FETCH_WAIT_MILLIS = 1_000;
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final long RETRY_MILLIS = 200;

  /** Only a hang takes so long, even while all workloads start on cold brokers. */
  private static final Duration START = Duration.ofMinutes(2);

  /** The records of a partition from its start. */
  record Contents(long logStart, List<Seen> records) {}

  <T extends Operation> Recorder.Begun<T> begin(Function<Call, T> operation) {
    return recorder.begin(number, session, operation);
  }

  /** Creates a topic whose name only this client uses, or finds what an earlier attempt made. */
  Topic create(Topic wanted) {
    try {
      return client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build());
    } catch (AlmadiaException e) {
      if (!e.reason().equals("TOPIC_EXISTS")) {
        throw e;
      }
      return client.admin().getTopic(wanted.getTopic());
    }
  }

  /** As {@link #create}, but repeats after a transient failure. */
  Topic createAtStart(Topic wanted) {
    long endNanos = System.nanoTime() + START.toNanos();
    while (true) {
      try {
        return create(wanted);
      } catch (AlmadiaException e) {
        if (!e.isTransient() || System.nanoTime() - endNanos > 0) {
          throw e;
        }
        ClientThreads.pause(RETRY_MILLIS);
      }
    }
  }

  /** Sends one batch with values of these sizes once, and returns its bytes, even if it fails. */
  long produce(PartitionId to, long firstSequence, List<Integer> sizes) {
    List<Value> values = new ArrayList<>();
    List<Record> records = new ArrayList<>();
    for (int bytes : sizes) {
      Value value = new Value(number, firstSequence + values.size(), to.topicId());
      values.add(value);
      records.add(
          Record.newBuilder()
              .setValue(UnsafeByteOperations.unsafeWrap(value.encode(bytes)))
              .build());
    }
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(to.topic())
            .setPartition(to.partition())
            .setBatch(Batches.of(records))
            .build();
    Recorder.Begun<Produce> begun =
        begin(call -> Produce.begun(call, to, values, Produce.Sending.ONCE));
    try {
      long offset = client.produceOnce(request, DEADLINE).join().getResults(0).getFirstOffset();
      begun.complete(produce -> produce.applied(offset));
    } catch (CompletionException e) {
      AlmadiaException failure = SteadyWriters.of(e);
      if (failure.reason().endsWith("_TOO_LARGE")) {
        throw new IllegalStateException(
            "a batch within the limits was refused: " + failure.getMessage(), e);
      }
      begun.complete(produce -> SteadyWriters.failed(produce, failure));
      ClientThreads.pause(RETRY_MILLIS);
    }
    return request.getSerializedSize();
  }

  void trim(PartitionId partition, long beforeOffset) {
    Recorder.Begun<Admin> begun = begin(call -> Admin.trim(call, partition, beforeOffset));
    var _ =
        client
            .admin()
            .trimPartition(
                TrimPartitionRequest.newBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition())
                    .setBeforeOffset(beforeOffset)
                    .build());
    begun.complete(trim -> trim.ended(Outcome.APPLIED));
  }

  /** The linearizable end of a partition. */
  long end(PartitionId partition) {
    Recorder.Begun<Resolve> begun =
        begin(call -> Resolve.begun(call, partition, Resolve.Question.LATEST));
    Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    ResolvedOffset answer =
        client
            .admin()
            .resolveOffsets(partition.topic(), List.of(partition.partition()), latest)
            .get(0);
    if (answer.hasFailure()) {
      throw AlmadiaException.ofPart(
          answer.getFailure(), dev.almadia.client.Outcome.NOT_APPLIED, "ResolveOffsets", "");
    }
    long end = answer.getOffset();
    begun.complete(resolve -> resolve.answered(end));
    return end;
  }

  /** Reads a partition from its start to its end, checks the bytes, and returns that end. */
  long readAll(PartitionId partition) {
    Recorder.Begun<FinalRead> begun = begin(call -> FinalRead.begun(call, partition));
    long end = end(partition);
    Contents all = fetchUpTo(partition, end);
    begun.complete(read -> read.answered(all.logStart(), end, all.records()));
    return end;
  }

  /** Reads a partition from its start, and records nothing. */
  Contents fetchUpTo(PartitionId partition, long end) {
    FetchRequest.Builder request =
        FetchRequest.newBuilder()
            .setTopic(partition.topic())
            .setPartition(partition.partition())
            .setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
            .setMinOffset(end)
            .setEndOffset(end)
            .setMaxBytes(FETCH_BYTES)
            .setMaxWaitMs(FETCH_WAIT_MILLIS);
    Reader.Fetched page = client.reader().fetch(request.build());
    long logStart = page.logStartOffset();
    List<Seen> records = new ArrayList<>(seen(page.records()));
    // After an empty page, the checkers report the missing records.
    while (page.nextOffset() < end && !page.records().isEmpty()) {
      page =
          client
              .reader()
              .fetch(
                  request.setPosition(Position.newBuilder().setOffset(page.nextOffset())).build());
      records.addAll(seen(page.records()));
    }
    return new Contents(logStart, records);
  }

  static List<Seen> seen(List<ReadRecord> records) {
    return records.stream()
        .map(record ->
            new Seen(record.offset(), Value.decode(record.record().getValue().toByteArray())))
        .toList();
  }
}
