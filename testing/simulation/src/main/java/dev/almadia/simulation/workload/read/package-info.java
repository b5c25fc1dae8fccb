// SPDX-License-Identifier: Apache-2.0
/** Clients that fetch, subscribe and resolve offsets, and the reads at the end of a run. */
@NullMarked
package dev.almadia.simulation.workload.read;

import org.jspecify.annotations.NullMarked;
