// SPDX-License-Identifier: Apache-2.0
/** Scenarios: the kinds and rate of faults, and the cluster to run them on. */
@NullMarked
package dev.almadia.simulation.scenario;

import org.jspecify.annotations.NullMarked;
