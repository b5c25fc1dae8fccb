// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.TopicRegistry;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** State shared by the transactional clients of one run. */
final class TransactionWorld {
  /** A topic that is never deleted or changed. It holds the bank and the pipeline's output. */
  final KnownTopic ledger;

  /** The group that clients advance by compared offsets. */
  final String copiers;

  final String pipeline;

  final String importer;

  /** Transactions with a commit and without a verdict. */
  final Set<ClientTransaction> inDoubt = new LinkedHashSet<>();

  /** Calls, streams and delayed steps that have not ended. */
  int underWay;

  /** The brokers to ask after healing; empty before. */
  List<Integer> healthy = List.of();

  /** The last error of any call, for reports. */
  @Nullable CallError lastProblem;

  /** The handle of a transaction that a coordinator has committed; empty before the first one. */
  ByteString lastCommitted = ByteString.EMPTY;

  private final TopicRegistry topics;

  TransactionWorld(KnownTopic ledger, TopicRegistry topics, String prefix) {
    this.copiers = prefix + "copiers";
    this.pipeline = prefix + "pipeline";
    this.importer = prefix + "importer";
    this.ledger = ledger;
    this.topics = topics;
  }

  /** The existing topics. Their names are never reused, because calls may come very late. */
  List<KnownTopic> topics() {
    List<KnownTopic> open = topics.open();
    open.forEach(KnownTopic::writeIsLoose);
    return open;
  }

  /** The topic that consumer groups read. */
  KnownTopic input() {
    return topics().stream().filter(topic -> !topic.equals(ledger)).findFirst().orElse(ledger);
  }
}
