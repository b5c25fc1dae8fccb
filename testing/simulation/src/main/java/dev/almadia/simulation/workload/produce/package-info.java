// SPDX-License-Identifier: Apache-2.0
/** Clients that write: plain, idempotent, with record ids, and to a topic that grows. */
@NullMarked
package dev.almadia.simulation.workload.produce;

import org.jspecify.annotations.NullMarked;
