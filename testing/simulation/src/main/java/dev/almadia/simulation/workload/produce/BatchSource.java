// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.workload.KnownTopic;

/** Makes the batches of a client. */
@FunctionalInterface
interface BatchSource {
  ClientBatch next(KnownTopic topic, InFlightBatch.Plan plan);
}
