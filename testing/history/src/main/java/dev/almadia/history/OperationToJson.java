// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.List;

/** Writes an operation as a JSON line, omitting default values. */
final class OperationToJson {
  private OperationToJson() {}

  static JsonObject of(Operation operation) {
    JsonObject line = new JsonObject();
    switch (operation) {
      case Produce produce -> produce(line, produce);
      case Read read -> read(line, read);
      case Resolve resolve -> resolve(line, resolve);
      case Admin admin -> admin(line, admin);
      case FinalRead whole -> {
        head(line, "final", whole.call(), whole.partition());
        line.addProperty("logStart", whole.logStartOffset());
        line.addProperty("end", whole.endOffset());
        line.add("records", records(whole.records(), whole.partition()));
      }
      case ReplicaLog log -> {
        head(line, "replica", log.call(), log.partition());
        line.addProperty("broker", log.broker());
        line.add("records", records(log.records(), log.partition()));
      }
      case Ownership ownership -> ownership(line, ownership);
      case Commit commit -> commit(line, commit);
      case Transaction transaction -> transaction(line, transaction);
      case QueueCall call -> {
        head(line, "queue", call.call(), call.partition());
        line.addProperty("queue", call.queue());
        line.add(
            call.content().getClass().getSimpleName(), HistoryFile.GSON.toJsonTree(call.content()));
      }
      default -> throw new IllegalStateException("No line for " + operation.getClass());
    }
    return line;
  }

  private static void produce(JsonObject line, Produce produce) {
    head(line, "produce", produce.call(), produce.partition());
    line.add("values", values(produce.values(), produce.partition()));
    Produce.Sending sending = produce.sending();
    line.addProperty("durability", sending.durability().name());
    line.addProperty("attempts", sending.attempts());
    flag(line, "inOrder", sending.inOrder());
    if (sending.copies() != Produce.Copies.AS_SENT) {
      line.addProperty("copies", sending.copies().name());
    }
    Produce.Written written = produce.written();
    line.addProperty("outcome", written.outcome().name());
    line.addProperty("offset", written.firstOffset());
    if (!written.reason().isEmpty()) {
      line.addProperty("reason", written.reason());
    }
  }

  private static void read(JsonObject line, Read read) {
    head(line, "read", read.call(), read.partition());
    line.addProperty("kind", read.kind().name());
    line.addProperty("from", read.requestedOffset());
    Read.Answer answer = read.answer();
    line.addProperty("next", answer.nextOffset());
    line.addProperty("highWatermark", answer.highWatermark());
    line.addProperty("logStart", answer.logStartOffset());
    if (answer.lostRecords() != 0) {
      line.addProperty("lost", answer.lostRecords());
    }
    line.add("records", records(answer.records(), read.partition()));
  }

  private static void resolve(JsonObject line, Resolve resolve) {
    head(line, "resolve", resolve.call(), resolve.partition());
    Resolve.Question question = resolve.question();
    line.addProperty("position", question.position().name());
    if (question.timestampMillis() >= 0) {
      line.addProperty("time", question.timestampMillis());
    }
    flag(line, "linearizable", question.linearizable());
    line.addProperty("offset", resolve.offset());
    line.addProperty("log_start", resolve.logStartOffset());
  }

  private static void admin(JsonObject line, Admin admin) {
    head(line, "admin", admin.call(), admin.partition());
    line.addProperty("action", admin.action().name());
    if (admin.beforeOffset() >= 0) {
      line.addProperty("before", admin.beforeOffset());
    }
    if (admin.windowMillis() >= 0) {
      line.addProperty("window", admin.windowMillis());
    }
    line.addProperty("outcome", admin.outcome().name());
  }

  private static void ownership(JsonObject line, Ownership ownership) {
    head(line, "ownership", ownership.call(), ownership.partition());
    tenure(line, ownership.tenure());
    line.addProperty("joined", ownership.joinedNanos());
    line.addProperty("start", ownership.startOffset());
    flag(line, "atMostOnce", ownership.terms().atMostOnce());
    flag(line, "fromStart", ownership.terms().fromStart());
  }

  private static void commit(JsonObject line, Commit commit) {
    head(line, "commit", commit.call(), commit.partition());
    tenure(line, commit.tenure());
    line.addProperty("kind", commit.kind().name());
    line.addProperty("offset", commit.offset());
    line.addProperty("outcome", commit.outcome().name());
    line.addProperty("committed", commit.committedOffset());
  }

  private static void tenure(JsonObject line, AssignmentId tenure) {
    line.addProperty("group", tenure.group());
    if (tenure.isOwned()) {
      line.addProperty("partitionSession", tenure.partitionSession());
      line.addProperty("epoch", tenure.memberEpoch());
    }
  }

  private static void transaction(JsonObject line, Transaction transaction) {
    head(line, "transaction", transaction.call());
    line.addProperty("kind", transaction.kind().name());
    Transaction.Identity identity = transaction.identity();
    line.addProperty("transaction", identity.transactionId());
    line.addProperty("decider", identity.decider());
    line.addProperty("owner", identity.owner());
    line.addProperty("epoch", identity.epoch());
    line.addProperty("after", transaction.content().after());
    line.addProperty("verdict", transaction.answer().verdict().name());
    for (Transaction.Part part : transaction.content().parts()) {
      addItem(line, "parts", part.partition())
          .add("values", values(part.values(), part.partition()));
    }
    for (Transaction.Step step : transaction.content().steps()) {
      JsonObject item = addItem(line, "steps", step.source());
      item.addProperty("from", step.fromOffset());
      item.addProperty("to", step.toOffset());
    }
    for (Transaction.Released released : transaction.answer().released()) {
      addItem(line, "released", released.partition()).addProperty("offset", released.firstOffset());
    }
  }

  private static JsonObject addItem(JsonObject line, String list, PartitionId partition) {
    if (!line.has(list)) {
      line.add(list, new JsonArray());
    }
    JsonObject item = new JsonObject();
    partition(item, partition);
    line.getAsJsonArray(list).add(item);
    return item;
  }

  private static JsonArray values(List<Value> values, PartitionId partition) {
    JsonArray all = new JsonArray();
    values.forEach(value -> all.add(value(value, partition)));
    return all;
  }

  private static void head(JsonObject line, String op, Call call, PartitionId partition) {
    head(line, op, call);
    partition(line, partition);
  }

  private static void head(JsonObject line, String op, Call call) {
    line.addProperty("op", op);
    line.addProperty("id", call.id());
    line.addProperty("client", call.client());
    line.addProperty("session", call.session());
    line.addProperty("invoked", call.invokedNanos());
    if (call.completed()) {
      line.addProperty("completed", call.completedNanos());
    }
  }

  private static void partition(JsonObject line, PartitionId partition) {
    line.addProperty("topic", partition.topic());
    line.addProperty("topicId", partition.topicId());
    if (partition.known()) {
      line.addProperty("partition", partition.partition());
    }
  }

  private static JsonArray records(List<Seen> records, PartitionId partition) {
    JsonArray all = new JsonArray();
    for (Seen seen : records) {
      JsonArray one = new JsonArray();
      one.add(seen.offset());
      one.add(value(seen.value(), partition));
      if (seen.timestampMillis() != Seen.NO_TIME) {
        one.add(seen.timestampMillis());
      }
      all.add(one);
    }
    return all;
  }

  private static String value(Value value, PartitionId partition) {
    if (value.damaged()) {
      return "!";
    }
    String text = value.client() + ":" + value.sequence();
    return value.topicId() == partition.topicId() ? text : text + ":" + value.topicId();
  }

  private static void flag(JsonObject line, String name, boolean set) {
    if (set) {
      line.addProperty(name, true);
    }
  }
}
