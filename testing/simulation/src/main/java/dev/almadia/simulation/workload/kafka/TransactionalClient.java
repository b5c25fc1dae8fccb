// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaEnd;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.internal.v1.KafkaParticipants;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.simulation.cluster.SimKafkaData;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a transactional Kafka producer, with one request at a time. A modern one follows
 * KIP-890. Like Streams, it fetches its stable offset after each start, and commits one with its
 * records. Like Flink, it commits again after a restart, and an older one keeps its sequences under
 * a new producer id. It also stalls, and sends late copies.
 */
final class TransactionalClient {
  private static final int EPOCH_MAX = 5;
  private static final int TIMEOUT_MILLIS = 3_000;
  private static final long PAUSE_MILLIS_MAX = 120;

  /** Transactions stay open longer where other clients can write behind them. */
  private static final long SHARED_PAUSE_MILLIS_MAX = 600;

  private static final List<Record> TOO_LARGE =
      List.of(
          Record.newBuilder()
              .setValue(ByteString.copyFrom(new byte[TransactionLedger.BATCH_BYTES_MAX]))
              .build());

  private final Caller caller;
  private final SimRandom random;
  private final TransactionLedger ledger;
  private final String name;
  private final boolean isModern;
  private final long topicId;
  private final Map<Integer, Integer> sequences = new TreeMap<>();
  private final Set<Long> listed = new TreeSet<>();

  /** The partitions that got a batch in this epoch. */
  private final Set<Integer> begun = new TreeSet<>();

  /** Requests that arrive again later. */
  private final List<Runnable> copies = new ArrayList<>();

  private long producerId = -1;
  private int epoch = -1;
  private TransactionLedger.Attempt attempt;

  /**
   * A request may still be on its way. Before KIP-890, only a new epoch keeps it out of the next
   * transaction.
   */
  private boolean isInDoubt;

  private boolean isDone;

  TransactionalClient(Caller caller, TransactionLedger ledger, String name, long topicId) {
    this.caller = caller;
    this.random = caller.random();
    this.ledger = ledger;
    this.name = name;
    this.topicId = topicId;
    this.isModern = random.chance(0.6);
    this.attempt = ledger.begin(name);
  }

  boolean isDone() {
    return isDone;
  }

  /** Starts as a new process, which fences all others. */
  void restart() {
    producerId = -1;
    epoch = -1;
    init();
  }

  private void later(Runnable step) {
    caller.process().afterMillis(random.between(1, PAUSE_MILLIS_MAX), step);
  }

  /** It leaves its last transaction open if the run ends, for the timeout. */
  private boolean stops() {
    isDone = caller.world().isStopping();
    return isDone;
  }

  private KafkaTransactionRequest.Builder request() {
    return KafkaTransactionRequest.newBuilder()
        .setName(name)
        .setProducerId(producerId)
        .setEpoch(epoch)
        .setEpochMax(EPOCH_MAX);
  }

  /** Repeats a request until the coordinator accepts it, or this instance is fenced. */
  private void send(
      KafkaTransactionRequest.Builder request, Consumer<TransactionalIdRecord> accepted) {
    if (stops()) {
      return;
    }
    call(
        request,
        response -> {
          GroupCode code = GroupCode.of(response.getError());
          if (code == GroupCode.NONE) {
            accepted.accept(response.getId());
          } else {
            refused(code.name(), () -> send(request, accepted));
          }
        });
  }

  private void call(
      KafkaTransactionRequest.Builder request, Consumer<KafkaTransactionResponse> answered) {
    caller.call(
        DecisionServiceGrpc.getDecideMethod(),
        DecideRequest.newBuilder().setKafka(request).build(),
        TransactionLedger.ask(caller, "Kafka transaction"),
        response -> answered.accept(response.getKafka()),
        problem ->
            answered.accept(
                KafkaTransactionResponse.newBuilder()
                    .setError(GroupCode.NOT_COORDINATOR.number())
                    .build()));
  }

  private void refused(String code, Runnable again) {
    switch (code) {
      case "PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH", "INVALID_PRODUCER_ID_MAPPING" ->
          caller.process().afterMillis(random.between(1, 1_000), this::restart);
      case "INVALID_TXN_STATE", "TRANSACTION_ABORTABLE" ->
          caller
              .world()
              .responseChecks()
              .broken(
                  "G9",
                  "a producer that keeps to the protocol gets no fatal error",
                  name + " got " + code + " in transaction " + attempt.number);
      default -> {
        isInDoubt = true;
        later(again);
      }
    }
  }

  private void init() {
    boolean isNew = producerId < 0;
    isInDoubt = false;
    send(
        request().setInit(TIMEOUT_MILLIS),
        id -> {
          adopt(id);
          later(isNew ? this::fetchOffset : this::begin);
        });
  }

  private void adopt(TransactionalIdRecord id) {
    if (id.getProducerId() != producerId || id.getEpoch() != epoch) {
      begun.clear();
      if (isModern || id.getEpoch() > 0) {
        sequences.clear();
      }
    }
    producerId = id.getProducerId();
    epoch = id.getEpoch();
  }

  private void fetchOffset() {
    int lastHolder = ledger.lastHolder(name);
    if (!stops()) {
      caller.call(
          CoordinatorServiceGrpc.getReadGroupsMethod(),
          ReadGroupsRequest.newBuilder().addGroups(name).build(),
          TransactionLedger.ask(caller, "OffsetFetch"),
          response -> {
            GroupRecord group = response.getGroups(0);
            if (group.getHeldCount() == 0) {
              ledger.fetched(
                  name,
                  group.getPartitionsCount() == 0
                      ? -1
                      : group.getPartitions(0).getCommittedOffset(),
                  lastHolder + 1);
            }
            later(group.getHeldCount() == 0 ? this::begin : this::fetchOffset);
          },
          problem -> later(this::fetchOffset));
    }
  }

  private void begin() {
    attempt = ledger.begin(name);
    listed.clear();
    if (!copies.isEmpty() && random.chance(0.3)) {
      later(copies.remove(random.below(copies.size())));
    }
    write(random.between(1, 4));
  }

  /** An older producer lists a participant before it writes there. */
  private void join(long participant, Runnable next) {
    if (isModern || !listed.add(participant)) {
      next.run();
    } else {
      send(
          request().setAdd(KafkaParticipants.newBuilder().addGroupIds(participant)),
          id -> next.run());
    }
  }

  private KafkaTransactionSender sender() {
    return KafkaTransactionSender.newBuilder()
        .setName(name)
        .setProducerId(producerId)
        .setEpoch(epoch)
        .setAdds(isModern)
        .build();
  }

  private void write(int batchesLeft) {
    if (batchesLeft == 0) {
      if (random.chance(0.5)) {
        join(SimKafkaData.OWN_GROUP, this::hold);
      } else {
        decide();
      }
      return;
    }
    int partition = random.below(ledger.groupIds.size());
    List<Record> records =
        IntStream.range(0, random.between(1, 3))
            .mapToObj(i ->
                ledger
                    .topic
                    .withSchema(Record.newBuilder())
                    .setKey(TransactionLedger.anyKey(random))
                    .setValue(
                        ByteString.copyFromUtf8(
                            ledger.topic.prefix() + attempt.number + ":" + batchesLeft + "." + i))
                    .build())
            .toList();
    int nextSequence = sequences.merge(partition, records.size(), Integer::sum);
    int sequence = nextSequence - records.size();
    AppendKafkaRequest request = requestOf(partition, records, sequence);
    Runnable send =
        () ->
            produce(
                request,
                offset -> {
                  ledger.written(attempt, partition, offset, records);
                  caller
                      .process()
                      .afterMillis(
                          random.chance(0.02)
                              ? TIMEOUT_MILLIS + 500
                              : random.between(
                                  0, ledger.topic.isShared() ? SHARED_PAUSE_MILLIS_MAX : 20),
                          () -> write(batchesLeft - 1));
                });
    boolean overtakes =
        !isModern && !ledger.topic.isShared() && begun.add(partition) && random.chance(0.3);
    join(
        request.getGroupId(),
        overtakes
            ? () ->
                failFirst(
                    requestOf(partition, TOO_LARGE, sequence),
                    requestOf(partition, records, nextSequence),
                    send)
            : send);
  }

  private AppendKafkaRequest requestOf(int partition, List<Record> records, int sequence) {
    KafkaBatchWriter writer = new KafkaBatchWriter(KafkaRecords.NO_TIMESTAMP, Long.MAX_VALUE);
    records.forEach(writer::maybeAdd);
    KafkaBatch batch = writer.finish(KafkaCompression.NONE, producerId, epoch, sequence);
    batch.setTransactional();
    return AppendKafkaRequest.newBuilder()
        .setGroupId(ledger.groupIds.get(partition))
        .setBatches(ByteSlices.share(KafkaBatches.bytesOf(batch)))
        .setTransaction(sender())
        .build();
  }

  /** A partition's first batch is too large, and the second one is sent before it is split. */
  private void failFirst(AppendKafkaRequest large, AppendKafkaRequest second, Runnable retry) {
    Caller.Ask ask = TransactionLedger.ask(caller, "Kafka Produce");
    RunningBroker life = ledger.running(ask.broker());
    caller.call(
        KafkaDataServiceGrpc.getAppendKafkaMethod(),
        large,
        ask,
        response -> caller.world().responseChecks().wrong("a batch has a limit", name),
        problem -> {
          if (problem.is("BATCH_TOO_LARGE")) {
            overtake(second, ask, life, retry);
          } else {
            retry.run();
          }
        });
  }

  /** Only the life of the broker that has seen the first batch must refuse the second. */
  private void overtake(
      AppendKafkaRequest second, Caller.Ask ask, @Nullable RunningBroker life, Runnable retry) {
    Runnable abort =
        () -> {
          isInDoubt = true;
          end(false);
        };
    caller.call(
        KafkaDataServiceGrpc.getAppendKafkaMethod(),
        second,
        ask,
        response -> {
          if (life != null && life.equals(ledger.running(ask.broker()))) {
            broken("no Kafka batch overtakes a first one that failed", "the second was stored");
          }
          abort.run();
        },
        problem -> (problem.is("SEQUENCE_GAP") ? retry : abort).run());
  }

  private void broken(String rule, String problem) {
    caller.world().responseChecks().broken("G6", rule, name + ": " + problem);
  }

  private void produce(AppendKafkaRequest request, LongConsumer acknowledged) {
    if (stops()) {
      return;
    }
    Runnable copy =
        () ->
            caller.call(
                KafkaDataServiceGrpc.getAppendKafkaMethod(),
                request,
                TransactionLedger.ask(caller, "Kafka Produce"),
                response -> {},
                problem -> {});
    if (random.chance(0.1)) {
      // The batch times out in the client, which aborts while it is on its way.
      caller.process().afterMillis(random.between(0, 3), copy);
      isInDoubt = true;
      caller
          .process()
          .afterMillis(
              random.between(0, 3), isModern || random.chance(0.7) ? () -> end(false) : this::init);
      return;
    }
    caller.call(
        KafkaDataServiceGrpc.getAppendKafkaMethod(),
        request,
        TransactionLedger.ask(caller, "Kafka Produce"),
        response -> {
          copies.add(copy);
          acknowledged.accept(response.getResults(0).getFirstOffset());
        },
        problem -> {
          if (problem.is("SEQUENCE_GAP") || problem.is("SEQUENCE_REGRESSED")) {
            broken("a Kafka producer's next batch is accepted", problem.toString());
          }
          refused(
              problem.is("PRODUCER_FENCED")
                  ? "PRODUCER_FENCED"
                  : problem.metadata().getOrDefault(KafkaChecks.FAULT, ""),
              () -> produce(request, acknowledged));
        });
  }

  private void hold() {
    var offset =
        KafkaOffset.newBuilder()
            .setTopic(ledger.topic.name())
            .setTopicId(topicId)
            .setOffset(attempt.number);
    var request =
        KafkaGroupRequest.newBuilder()
            .setGroup(name)
            .setGeneration(-1)
            .setCommit(KafkaOffsets.newBuilder().addOffsets(offset))
            .setTransaction(sender())
            .build();
    if (!stops()) {
      caller.call(
          CoordinatorServiceGrpc.getKafkaGroupMethod(),
          request,
          TransactionLedger.ask(caller, "TxnOffsetCommit"),
          response -> {
            attempt.holdsOffset = response.getError() == 0;
            if (attempt.holdsOffset) {
              later(random.chance(0.2) ? this::peek : this::decide);
            } else {
              refused(GroupCode.of(response.getError()).name(), this::hold);
            }
          },
          problem -> refused("", this::hold));
    }
  }

  /** Another consumer of the group asks for its stable offset. */
  private void peek() {
    caller.call(
        CoordinatorServiceGrpc.getReadGroupsMethod(),
        ReadGroupsRequest.newBuilder().addGroups(name).build(),
        TransactionLedger.ask(caller, "OffsetFetch"),
        response -> {
          attempt.wasStable = response.getGroups(0).getHeldCount() == 0;
          decide();
        },
        problem -> decide());
  }

  private void decide() {
    if (random.chance(0.05)) {
      restart();
    } else {
      end(random.chance(0.65));
    }
  }

  private void end(boolean isCommit) {
    TransactionLedger.Attempt ending = attempt;
    KafkaTransactionRequest.Builder request =
        request().setEnd(KafkaEnd.newBuilder().setCommit(isCommit).setRaisesEpoch(isModern));
    ending.stage = isCommit ? TransactionLedger.Stage.COMMITTING : ending.stage;
    send(
        request,
        id -> {
          ending.stage =
              isCommit ? TransactionLedger.Stage.COMMITTED : TransactionLedger.Stage.ABORTED;
          adopt(id);
          if (isModern) {
            copies.add(() -> call(request, response -> {}));
          }
          if (isCommit && random.chance(0.1)) {
            send(request.clone().setEnd(KafkaEnd.newBuilder().setCommit(true)), same -> restart());
          } else {
            caller
                .process()
                .afterMillis(
                    random.pick(List.of(0L, 0L, PAUSE_MILLIS_MAX)),
                    isInDoubt && !isModern ? this::init : this::begin);
          }
        });
  }
}
