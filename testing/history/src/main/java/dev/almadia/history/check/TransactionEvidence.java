// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.Transaction;
import dev.almadia.history.Value;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** All calls about one transaction. Filled by {@link TransactionIndex}, then read-only. */
final class TransactionEvidence {
  final Transaction.Identity identity;

  /** In the order of invocation. */
  final List<Transaction> commits = new ArrayList<>();

  /** The values that the commits name. */
  final Set<Value> named = new HashSet<>();

  /** The earliest answer or read that showed the transaction as committed. */
  @Nullable Call committed;

  /** An answer that said it will never be committed. */
  @Nullable Call aborted;

  TransactionEvidence(Transaction.Identity identity) {
    this.identity = identity;
  }

  void add(Transaction operation) {
    if (operation.kind() == Transaction.Kind.COMMIT) {
      commits.add(operation);
      operation.content().parts().forEach(part -> named.addAll(part.values()));
    }
    switch (operation.answer().verdict()) {
      case COMMITTED -> shownCommitted(operation.call());
      case ABORTED -> aborted = operation.call();
      case UNKNOWN -> {}
    }
  }

  void shownCommitted(Call call) {
    if (call.completedNanos() < committedNanos()) {
      committed = call;
    }
  }

  /** When the commit was first known; {@link Call#NEVER} if it never was. */
  long committedNanos() {
    return committed == null ? Call.NEVER : committed.completedNanos();
  }

  /** When the first commit was sent; {@link Call#NEVER} if none was. */
  long requestedNanos() {
    return commits.isEmpty() ? Call.NEVER : commits.get(0).call().invokedNanos();
  }

  Transaction.Content content() {
    return commits.isEmpty() ? Transaction.Content.NONE : commits.get(0).content();
  }

  /** The number of the first commit's operation. Only if there is content. */
  long commitId() {
    return commits.get(0).id();
  }

  @Override
  public String toString() {
    return "transaction " + identity.transactionId();
  }
}
