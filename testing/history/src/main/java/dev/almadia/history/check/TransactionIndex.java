// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Transaction;
import dev.almadia.history.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Indexes the transactions of a history. Filled by {@link Evidence}, then read-only. */
final class TransactionIndex {
  /** A staged value, and the places where it was seen. */
  record Staged(
      TransactionEvidence transaction, PartitionId partition, List<Observation> sightings) {}

  private final Map<String, TransactionEvidence> transactions = new LinkedHashMap<>();
  private final Map<Value, Staged> staged = new LinkedHashMap<>();
  private final List<Transaction> resumes = new ArrayList<>();
  private final Map<String, Long> forgottenNanos = new HashMap<>();

  void add(Transaction operation) {
    Transaction.Identity identity = operation.identity();
    switch (operation.kind()) {
      case RESUME -> resumes.add(operation);
      case FORGET -> forgottenNanos.putIfAbsent(identity.owner(), operation.call().invokedNanos());
      case STAGE, COMMIT, SETTLE -> {
        TransactionEvidence transaction =
            transactions.computeIfAbsent(
                identity.transactionId(), id -> new TransactionEvidence(identity));
        transaction.add(operation);
        for (Transaction.Part part : operation.content().parts()) {
          for (Value value : part.values()) {
            staged.putIfAbsent(value, new Staged(transaction, part.partition(), new ArrayList<>()));
          }
        }
      }
    }
  }

  /** Finds staged values in a partition. Call it after all operations were added. */
  void locate(PartitionEvidence partition) {
    for (Observation seen : partition.sightings) {
      Staged value = staged.get(seen.value());
      if (value != null && value.partition().equals(partition.id)) {
        value.sightings().add(seen);
        if (value.transaction().named.contains(seen.value())) {
          value.transaction().shownCommitted(seen.call());
        }
      }
    }
  }

  boolean isStaged(Value value, PartitionId partition) {
    Staged known = staged.get(value);
    return known != null && known.partition().equals(partition);
  }

  /** The offset at which a staged value was first seen; -1 if it never was. */
  long offsetOf(Value value) {
    Staged known = staged.get(value);
    return known == null || known.sightings().isEmpty() ? -1 : known.sightings().get(0).offset();
  }

  Collection<TransactionEvidence> all() {
    return transactions.values();
  }

  Collection<Staged> staged() {
    return staged.values();
  }

  /** The reads of positions, in the order of invocation. */
  List<Transaction> resumes() {
    return resumes;
  }

  /** The time from which an owner's positions may be deleted; else {@link Call#NEVER}. */
  long forgottenNanos(String owner) {
    return forgottenNanos.getOrDefault(owner, Call.NEVER);
  }

  /** The transaction that this one was to follow; null if there is none. */
  @Nullable TransactionEvidence predecessorOf(TransactionEvidence transaction) {
    return transactions.get(transaction.content().after());
  }
}
