// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.v1.ProducerToDelete;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The rules that the deletions of producers in partitions and in coordinators share. */
public final class ProducerDeletions {
  /** Most names in a request. They go into one log entry, which then has at most 200 KiB. */
  public static final int NAMES_MAX = 1_000;

  private ProducerDeletions() {}

  /** Checks the number of names, and that none is repeated. */
  public static Decision<Ok> check(List<ProducerToDelete> producers) {
    if (producers.isEmpty() || producers.size() > NAMES_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "producers",
              String.valueOf(producers.size()),
              "must have 1 to " + NAMES_MAX + " names"));
    }
    Set<String> seen = new HashSet<>();
    for (ProducerToDelete one : producers) {
      if (!seen.add(one.getProducerId())) {
        return Decision.refuse(
            Errors.invalid("producer_id", one.getProducerId(), "must be named only once"));
      }
    }
    return Decision.ok();
  }

  /** Whether a producer with this epoch and time of its last use meets the request's conditions. */
  public static boolean allows(ProducerToDelete asked, long epoch, long usedMs) {
    return (!asked.hasMaxEpoch() || epoch <= asked.getMaxEpoch())
        && (!asked.hasMaxTimeMs() || usedMs <= asked.getMaxTimeMs());
  }
}
