// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.history.Value;
import dev.almadia.v1.Record;

/**
 * An event with a record id, which may be sent repeatedly. Immutable.
 *
 * @param partition its partition, chosen by key, by id or explicitly
 */
public record Event(Value value, Record record, int partition) {}
