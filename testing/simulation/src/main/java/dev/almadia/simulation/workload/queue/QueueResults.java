// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import com.google.protobuf.ByteString;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.DeadLetter;
import dev.almadia.history.QueueCall.Output;
import dev.almadia.history.Value;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.Record;

/** Turns the records of the topic of results into facts of the history. */
record QueueResults(QueueWorld world, Caller caller) {
  /** The record that a transaction writes with an accept. */
  static Record output(QueueWorld.Lane lane, Output output) {
    String text =
        lane.queue() + " " + lane.partition() + " " + output.offset() + " " + output.lease();
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(text)).build();
  }

  void take(Record record) {
    String group = QueueWorld.header(record, "__dlq.errors.group");
    if (group.isEmpty()) {
      String[] words = record.getValue().toStringUtf8().split(" ", -1);
      note(words[0], Integer.parseInt(words[1]), new Output(Long.parseLong(words[2]), words[3]));
      return;
    }
    note(
        group,
        number(record, "partition"),
        new DeadLetter(number(record, "offset"), number(record, "delivery.count")));
    world.clients.counts().add("queue dead letter", "ok");
    if (world.shared != null) {
      world.shared.deadLettered(number(record, "partition"), number(record, "offset"), record);
      return;
    }
    boolean isTrimmed =
        world.options.trims() && !QueueWorld.header(record, "almadia-record-omitted").isEmpty();
    if (!isTrimmed && Value.decode(record.getValue().toByteArray()).damaged()) {
      world
          .clients
          .responseChecks()
          .broken("G16", "a dead letter has its record", "offset " + number(record, "offset"));
    }
  }

  private static int number(Record record, String name) {
    return Integer.parseInt(QueueWorld.header(record, "__dlq.errors." + name));
  }

  void note(String queue, int partition, QueueCall.Content fact) {
    world.begin(caller, queue, partition, fact).complete(call -> call);
  }
}
