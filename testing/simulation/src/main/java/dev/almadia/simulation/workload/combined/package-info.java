// SPDX-License-Identifier: Apache-2.0

/** Runs the clients and checks of the other workloads on the same topics. */
@NullMarked
package dev.almadia.simulation.workload.combined;

import org.jspecify.annotations.NullMarked;
