// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeDataLoss;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumePartitionError;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumeRevoked;
import dev.almadia.v1.ConsumeRevoking;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.ConsumeSeeked;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Failure;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SessionOffset;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.TopicPartition;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group for one member at a time: each partition has records whose value is their
 * offset. Strict where brokers are: it counts credit, takes commits only of what it has sent over
 * the same stream, and none of a partition that was let go.
 */
final class FakeGroup extends ConsumerServiceGrpc.ConsumerServiceImplBase {
  static final String TOPIC = "orders";
  private static final int BATCH_RECORDS = 5;

  /** What is committed, by partition. */
  private final Map<Integer, Long> committed = new TreeMap<>();

  private final Map<Integer, Long> ends = new TreeMap<>();

  /** What went wrong: a client that does not keep to the rules. */
  private final List<String> offences = new ArrayList<>();

  private final Map<Integer, Long> givenBack = new TreeMap<>();
  private final List<Integer> released = new ArrayList<>();
  private boolean isForgotten;
  private @Nullable Session session;
  private long lastSessionId;
  private int streams;
  private int leaves;
  private int seeks;
  private int credits;
  private @Nullable Throwable refusal;

  /** Offsets behind the last record of each partition of which a filter lets nothing pass. */
  private long leftOut;

  /** Bytes of a record's value: all credit is counted in records of this size. */
  private final int recordBytes;

  FakeGroup(int partitions, long records, int recordBytes) {
    this.recordBytes = recordBytes;
    for (int partition = 0; partition < partitions; partition++) {
      ends.put(partition, records);
      committed.put(partition, 0L);
    }
  }

  static TopicPartition at(int partition) {
    return TopicPartition.newBuilder().setTopic(TOPIC).setPartition(partition).build();
  }

  synchronized long committed(int partition) {
    return committed.get(partition);
  }

  synchronized int streams() {
    return streams;
  }

  synchronized List<String> offences() {
    return List.copyOf(offences);
  }

  /** Partitions that the client has let go. */
  synchronized List<Integer> released() {
    return List.copyOf(released);
  }

  /** The offsets from which the client has given records back. */
  synchronized Map<Integer, Long> givenBack() {
    return Map.copyOf(givenBack);
  }

  synchronized int leaves() {
    return leaves;
  }

  synchronized int seeks() {
    return seeks;
  }

  synchronized int credits() {
    return credits;
  }

  /** Refuses new streams with this error; null accepts them. */
  synchronized void refuse(@Nullable Throwable error) {
    refusal = error;
  }

  /** Creates a partition with records, and gives it to the member. */
  synchronized void add(int partition, long records) {
    ends.put(partition, records);
    committed.put(partition, 0L);
    give(partition);
  }

  /** Tells a member that skips losses of one: of so many records, or with 0 of tombstones. */
  synchronized void tellLoss(int partition, long records) {
    session.say(
        ConsumeResponse.newBuilder()
            .setDataLoss(
                ConsumeDataLoss.newBuilder()
                    .setPartitionSessionId(session.find(partition).sessionId)
                    .setToOffset(records)
                    .setDeletesMissed(records == 0)));
  }

  synchronized boolean isOpen() {
    return session != null;
  }

  synchronized void leaveOutBehindTheLast(long offsets) {
    leftOut = offsets;
  }

  synchronized void append(int partition, long records) {
    ends.merge(partition, records, Long::sum);
    pump();
  }

  /** Asks for a partition back. */
  synchronized void revoke(int partition) {
    Owned owned = session.find(partition);
    owned.revoking = true;
    session.say(
        ConsumeResponse.newBuilder()
            .setRevoking(
                ConsumeRevoking.newBuilder()
                    .setPartitionSessionId(owned.sessionId)
                    .setGraceMs(30_000)));
  }

  /** Takes a partition without waiting for it. */
  synchronized void take(int partition) {
    end(session.find(partition), true);
  }

  /** Gives a partition that nobody has. */
  synchronized void give(int partition) {
    session.assign(partition, false);
    pump();
  }

  /** Says that a partition cannot be read on. */
  synchronized void fail(int partition, String reason) {
    Owned owned = session.find(partition);
    owned.stuck = true;
    session.say(
        ConsumeResponse.newBuilder()
            .setPartitionError(
                ConsumePartitionError.newBuilder()
                    .setPartitionSessionId(owned.sessionId)
                    .setFailure(Failure.newBuilder().setCode(11).setReason(reason))));
  }

  /** The member's resume window is over, so its next streams begin anew. */
  synchronized void forgetMember() {
    isForgotten = true;
  }

  /** Ends the stream; the next one is refused as well if {@code next} is not null. */
  synchronized void breakStream(Throwable error, @Nullable Throwable next) {
    refusal = next;
    Session broken = session;
    session = null;
    broken.out.onError(error);
  }

  private void end(Owned owned, boolean lost) {
    session.owned.remove(owned.sessionId);
    session.say(
        ConsumeResponse.newBuilder()
            .setRevoked(
                ConsumeRevoked.newBuilder().setPartitionSessionId(owned.sessionId).setLost(lost)));
  }

  private void pump() {
    if (session != null) {
      session.owned.values().forEach(session::pump);
    }
  }

  @Override
  public StreamObserver<ConsumeRequest> consume(StreamObserver<ConsumeResponse> out) {
    return new StreamObserver<>() {
      private @Nullable Session mine;

      @Override
      public void onNext(ConsumeRequest request) {
        synchronized (FakeGroup.this) {
          if (!request.hasOpen()) {
            if (mine != null && mine == session) {
              mine.take(request);
            }
            return;
          }
          streams++;
          if (refusal != null) {
            out.onError(refusal);
            return;
          }
          boolean isResumed = streams > 1 && !isForgotten;
          mine = new Session(out);
          session = mine;
          mine.say(
              ConsumeResponse.newBuilder()
                  .setOpened(
                      ConsumeOpened.newBuilder()
                          .setMemberId(request.getOpen().getMemberId())
                          .setMemberEpoch(streams)
                          .addAllMissingTopics(
                              request.getOpen().getTopicsList().stream()
                                  .filter(topic -> !topic.equals(TOPIC))
                                  .toList())
                          .setResumeWindowMs(3_000)));
          List<Integer> partitions = new ArrayList<>(ends.keySet());
          partitions.removeAll(released);
          partitions.forEach(partition -> mine.assign(partition, isResumed));
        }
      }

      @Override
      public void onError(Throwable thrown) {
        onCompleted();
      }

      @Override
      public void onCompleted() {
        synchronized (FakeGroup.this) {
          if (mine != null && mine == session) {
            session = null;
            out.onCompleted();
          }
        }
      }
    };
  }

  /** A partition that the member has. */
  private static final class Owned {
    private final int partition;
    private final long sessionId;
    private long nextOffset;
    private long sentOffset;
    private boolean paused;
    private boolean revoking;
    private boolean stuck;
    private long creditBytes;

    private Owned(int partition, long sessionId, long startOffset) {
      this.partition = partition;
      this.sessionId = sessionId;
      this.nextOffset = startOffset;
      this.sentOffset = startOffset;
    }
  }

  /** One stream. */
  private final class Session {
    private final StreamObserver<ConsumeResponse> out;
    private final Map<Long, Owned> owned = new HashMap<>();
    private long creditBytes;

    private Session(StreamObserver<ConsumeResponse> out) {
      this.out = out;
    }

    private void say(ConsumeResponse.Builder message) {
      out.onNext(message.build());
    }

    private Owned find(int partition) {
      return owned.values().stream()
          .filter(one -> one.partition == partition)
          .findFirst()
          .orElseThrow();
    }

    private void assign(int partition, boolean isResumed) {
      Owned one = new Owned(partition, ++lastSessionId, committed.get(partition));
      owned.put(one.sessionId, one);
      say(
          ConsumeResponse.newBuilder()
              .setAssigned(
                  ConsumeAssigned.newBuilder()
                      .setPartitionSessionId(one.sessionId)
                      .setSource(at(partition))
                      .setStartOffset(one.nextOffset)
                      .setHighWatermark(ends.get(partition))
                      .setResumed(isResumed)));
    }

    private void take(ConsumeRequest request) {
      switch (request.getMessageCase()) {
        case CREDIT -> grant(request.getCredit());
        case COMMIT -> commit(request.getCommit());
        case REVOKE_DONE ->
            request.getRevokeDone().getPartitionSessionIdsList().forEach(this::release);
        case PAUSE ->
            request.getPause().getPartitionSessionIdsList().forEach(id -> known(id).paused = true);
        case RESUME ->
            request
                .getResume()
                .getPartitionSessionIdsList()
                .forEach(id -> known(id).paused = false);
        case SEEK -> seek(request.getSeek());
        case LEAVE -> {
          leaves++;
          owned.clear();
        }
        case HEARTBEAT -> offences.add("a heartbeat, although `opened` has no session timeout");
        case DIRECT_READS -> offences.add("a report, although no records named a leader");
        case OPEN, MESSAGE_NOT_SET -> offences.add("a message that is none");
      }
      List.copyOf(owned.values()).forEach(this::pump);
    }

    private Owned known(long id) {
      // A message about a partition that was taken meanwhile is no offence.
      return owned.getOrDefault(id, new Owned(-1, id, 0));
    }

    private void grant(ConsumeCredit credit) {
      credits++;
      if (credit.getPartitionSessionId() == 0) {
        creditBytes += credit.getBytes();
      } else {
        known(credit.getPartitionSessionId()).creditBytes += credit.getBytes();
      }
    }

    private void release(long id) {
      Owned one = known(id);
      if (one.partition >= 0 && !one.revoking) {
        offences.add("let go what nobody wanted");
      }
      released.add(one.partition);
      end(one, false);
    }

    private void seek(ConsumeSeek seek) {
      seeks++;
      Owned one = known(seek.getPartitionSessionId());
      if (one.partition < 0 || one.revoking) {
        return;
      }
      one.nextOffset =
          seek.getPosition().hasOffset() ? seek.getPosition().getOffset() : ends.get(one.partition);
      one.sentOffset = Math.max(one.sentOffset, one.nextOffset);
      one.stuck = false;
      say(
          ConsumeResponse.newBuilder()
              .setSeeked(
                  ConsumeSeeked.newBuilder()
                      .setPartitionSessionId(one.sessionId)
                      .setOffset(one.nextOffset)));
    }

    private void commit(ConsumeCommit commit) {
      ConsumeCommitted.Builder answer =
          ConsumeCommitted.newBuilder().setCommitId(commit.getCommitId());
      for (SessionOffset offset : commit.getOffsetsList()) {
        Owned one = owned.get(offset.getPartitionSessionId());
        CommitResult.Builder result =
            CommitResult.newBuilder().setPartitionSessionId(offset.getPartitionSessionId());
        if (one == null) {
          result.setFailure(Failure.newBuilder().setCode(10).setReason("COMMIT_STALE"));
        } else {
          if (offset.getNextOffset() > one.sentOffset) {
            offences.add("commits " + offset.getNextOffset() + ", got " + one.sentOffset);
          }
          committed.merge(one.partition, offset.getNextOffset(), Math::max);
          if (commit.getGivesBack()) {
            givenBack.put(one.partition, offset.getNextOffset());
          }
          result.setCommittedOffset(committed.get(one.partition));
        }
        answer.addResults(result);
      }
      say(ConsumeResponse.newBuilder().setCommitted(answer));
    }

    private void pump(Owned one) {
      while (!one.paused
          && !one.revoking
          && !one.stuck
          && one.creditBytes > 0
          && creditBytes > 0
          && one.nextOffset < ends.get(one.partition)) {
        int count = (int) Math.min(BATCH_RECORDS, ends.get(one.partition) - one.nextOffset);
        RecordSet.Builder set = RecordSet.newBuilder();
        for (int i = 0; i < count; i++) {
          byte[] value = new byte[recordBytes];
          byte[] text = String.valueOf(one.nextOffset + i).getBytes();
          System.arraycopy(text, 0, value, 0, text.length);
          set.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(value)));
        }
        RecordSet records = set.build();
        StoredBatch batch =
            StoredBatch.newBuilder()
                .setFirstOffset(one.nextOffset)
                .setRecords(records)
                .setCrc32C(Batches.crc32c(records.toByteString()))
                .setRecordCount(count)
                .build();
        one.nextOffset += count;
        if (one.nextOffset == ends.get(one.partition)) {
          one.nextOffset += leftOut;
        }
        one.sentOffset = Math.max(one.sentOffset, one.nextOffset);
        long bytes = batch.getSerializedSize();
        one.creditBytes -= bytes;
        creditBytes -= bytes;
        say(
            ConsumeResponse.newBuilder()
                .setRecords(
                    ConsumeRecords.newBuilder()
                        .setPartitionSessionId(one.sessionId)
                        .addBatches(batch)
                        .setNextOffset(one.nextOffset)
                        .setHighWatermark(ends.get(one.partition))
                        .setChargedRecords(count)
                        .setChargedBytes(bytes)));
      }
    }
  }
}
