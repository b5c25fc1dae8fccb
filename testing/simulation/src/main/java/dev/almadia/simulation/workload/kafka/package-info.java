// SPDX-License-Identifier: Apache-2.0
/** Clients that call the broker's code behind the Kafka port. */
@NullMarked
package dev.almadia.simulation.workload.kafka;

import org.jspecify.annotations.NullMarked;
