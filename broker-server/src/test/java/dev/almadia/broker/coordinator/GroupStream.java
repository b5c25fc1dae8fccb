// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeLeave;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumePause;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumeResume;
import dev.almadia.v1.ConsumeRevokeDone;
import dev.almadia.v1.ConsumeRevoked;
import dev.almadia.v1.ConsumeRevoking;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.SessionOffset;
import dev.almadia.v1.StoredBatch;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/** A member of a group, by generated stubs only: keeps what it hears, in order. */
public final class GroupStream implements ClientResponseObserver<ConsumeRequest, ConsumeResponse> {
  private final List<ConsumeResponse> heard = new ArrayList<>();
  private final boolean reads;
  private ClientCallStreamObserver<ConsumeRequest> out;
  private boolean ended;
  private Throwable failure;
  private long lastCommitId;
  private int worked;
  private final List<String> processed = new ArrayList<>();

  private GroupStream(boolean reads) {
    this.reads = reads;
  }

  public static ConsumeOpen.Builder terms(String group, String... topics) {
    return ConsumeOpen.newBuilder().setGroup(group).addAllTopics(List.of(topics));
  }

  /** Opens a stream and says nothing. */
  static GroupStream connect(Channel channel) {
    return connect(channel, true);
  }

  /**
   * Opens a stream and says nothing.
   *
   * @param reads if not, nothing is taken from the transport until {@link #read}
   */
  static GroupStream connect(Channel channel, boolean reads) {
    GroupStream stream = new GroupStream(reads);
    var unused = ConsumerServiceGrpc.newStub(channel).consume(stream);
    return stream;
  }

  /** Joins. */
  public static GroupStream open(Channel channel, ConsumeOpen.Builder terms) {
    GroupStream stream = connect(channel);
    stream.send(ConsumeRequest.newBuilder().setOpen(terms));
    return stream;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ConsumeRequest> requests) {
    out = requests;
    if (!reads) {
      requests.disableAutoRequestWithInitial(0);
    }
  }

  /** Takes so many messages from the transport. */
  void read(int count) {
    out.request(count);
  }

  @Override
  public synchronized void onNext(ConsumeResponse response) {
    heard.add(response);
  }

  @Override
  public synchronized void onError(Throwable thrown) {
    failure = thrown;
    ended = true;
  }

  @Override
  public synchronized void onCompleted() {
    ended = true;
  }

  void send(ConsumeRequest.Builder request) {
    out.onNext(request.build());
  }

  public GroupStream credit(long records, long bytes) {
    return credit(0, records, bytes);
  }

  public GroupStream credit(long sessionId, long records, long bytes) {
    send(
        ConsumeRequest.newBuilder()
            .setCredit(
                ConsumeCredit.newBuilder()
                    .setPartitionSessionId(sessionId)
                    .setRecords(records)
                    .setBytes(bytes)));
    return this;
  }

  /** Asks for a commit; returns its id. */
  long askCommit(Map<Long, Long> offsets) {
    ConsumeCommit.Builder commit = ConsumeCommit.newBuilder().setCommitId(++lastCommitId);
    offsets.forEach((sessionId, offset) ->
        commit.addOffsets(
            SessionOffset.newBuilder().setPartitionSessionId(sessionId).setNextOffset(offset)));
    send(ConsumeRequest.newBuilder().setCommit(commit));
    return lastCommitId;
  }

  /** Commits and waits for the answer. */
  List<CommitResult> commit(Map<Long, Long> offsets) {
    long id = askCommit(offsets);
    return one(ConsumeResponse::hasCommitted, ConsumeResponse::getCommitted, c -> idOf(c) == id)
        .getResultsList();
  }

  private static long idOf(ConsumeCommitted committed) {
    return committed.getCommitId();
  }

  /** Commits all that came of the partitions that it has. */
  void commitAll() {
    Map<Long, Long> offsets = new TreeMap<>();
    for (ConsumeRecords records : records()) {
      if (owned().containsKey(records.getPartitionSessionId())) {
        offsets.put(records.getPartitionSessionId(), records.getNextOffset());
      }
    }
    assertThat(commit(offsets)).noneMatch(CommitResult::hasFailure);
  }

  /**
   * Does what a good consumer does: processes what came since the last time, commits it, and lets
   * go what it is asked to.
   */
  void work() {
    Map<Long, Long> offsets = new TreeMap<>();
    List<Long> revoked = new ArrayList<>();
    List<ConsumeResponse> all = heard();
    for (ConsumeResponse response : all.subList(worked, all.size())) {
      if (response.hasRecords()) {
        processed.addAll(valuesOf(response.getRecords()));
        offsets.put(
            response.getRecords().getPartitionSessionId(), response.getRecords().getNextOffset());
      } else if (response.hasRevoking()) {
        revoked.add(response.getRevoking().getPartitionSessionId());
      }
    }
    worked = all.size();
    if (!offsets.isEmpty()) {
      long unused = askCommit(offsets);
    }
    if (!revoked.isEmpty()) {
      letGo(revoked.stream().mapToLong(id -> id).toArray());
    }
  }

  /** Values of all that was processed by {@link #work}. */
  List<String> processed() {
    return processed;
  }

  void letGo(long... sessionIds) {
    ConsumeRevokeDone.Builder done = ConsumeRevokeDone.newBuilder();
    for (long sessionId : sessionIds) {
      done.addPartitionSessionIds(sessionId);
    }
    send(ConsumeRequest.newBuilder().setRevokeDone(done));
  }

  void pause(Long... sessionIds) {
    send(
        ConsumeRequest.newBuilder()
            .setPause(ConsumePause.newBuilder().addAllPartitionSessionIds(List.of(sessionIds))));
  }

  void resume(Long... sessionIds) {
    send(
        ConsumeRequest.newBuilder()
            .setResume(ConsumeResume.newBuilder().addAllPartitionSessionIds(List.of(sessionIds))));
  }

  void seek(long sessionId, Position.Builder position) {
    send(
        ConsumeRequest.newBuilder()
            .setSeek(
                ConsumeSeek.newBuilder().setPartitionSessionId(sessionId).setPosition(position)));
  }

  /** Leaves the group, and waits for the end. */
  public void leave() {
    send(ConsumeRequest.newBuilder().setLeave(ConsumeLeave.getDefaultInstance()));
    awaitEnd();
    assertThat(failure).isNull();
  }

  void halfClose() {
    out.onCompleted();
  }

  /** Breaks the stream. */
  void cancel() {
    out.cancel("the test breaks it", null);
  }

  synchronized List<ConsumeResponse> heard() {
    return List.copyOf(heard);
  }

  <T> List<T> all(Predicate<ConsumeResponse> is, Function<ConsumeResponse, T> get) {
    return heard().stream().filter(is).map(get).toList();
  }

  /** Waits for a message that is as wanted. */
  <T> T one(Predicate<ConsumeResponse> is, Function<ConsumeResponse, T> get, Predicate<T> wanted) {
    return await()
        .until(
            () -> all(is, get).stream().filter(wanted).findFirst().orElse(null),
            found -> found != null);
  }

  public ConsumeOpened awaitOpened() {
    return one(ConsumeResponse::hasOpened, ConsumeResponse::getOpened, opened -> true);
  }

  ConsumeRevoking awaitRevoking() {
    return one(ConsumeResponse::hasRevoking, ConsumeResponse::getRevoking, revoking -> true);
  }

  ConsumeRevoked awaitRevoked(long sessionId) {
    return one(
        ConsumeResponse::hasRevoked,
        ConsumeResponse::getRevoked,
        revoked -> revoked.getPartitionSessionId() == sessionId);
  }

  /** What it has, by partition session id. */
  Map<Long, ConsumeAssigned> owned() {
    Map<Long, ConsumeAssigned> owned = new TreeMap<>();
    for (ConsumeResponse response : heard()) {
      if (response.hasAssigned()) {
        owned.put(response.getAssigned().getPartitionSessionId(), response.getAssigned());
      } else if (response.hasRevoked()) {
        owned.remove(response.getRevoked().getPartitionSessionId());
      }
    }
    return owned;
  }

  /** Waits until it has so many partitions. */
  List<ConsumeAssigned> awaitOwned(int count) {
    return List.copyOf(await().until(this::owned, owned -> owned.size() == count).values());
  }

  List<ConsumeRecords> records() {
    return all(ConsumeResponse::hasRecords, ConsumeResponse::getRecords);
  }

  /** Values of all records that came, in order. */
  List<String> values() {
    return records().stream().flatMap(records -> valuesOf(records).stream()).toList();
  }

  private static List<String> valuesOf(ConsumeRecords records) {
    List<String> values = new ArrayList<>();
    for (StoredBatch batch : records.getBatchesList()) {
      for (Record record : batch.getRecords().getRecordsList()) {
        values.add(record.getValue().toStringUtf8());
      }
    }
    return values;
  }

  public List<String> awaitValues(int count) {
    return await().until(this::values, values -> values.size() >= count);
  }

  synchronized boolean isEnded() {
    return ended;
  }

  private void awaitEnd() {
    await().until(this::isEnded);
  }

  /** Waits for the end of the stream, which must be a failure. */
  BrokerError awaitFailure() {
    awaitEnd();
    assertThat(failure).isNotNull();
    BrokerError error = Statuses.errorOf(failure);
    assertThat(error).as("%s", failure).isNotNull();
    return error;
  }
}
