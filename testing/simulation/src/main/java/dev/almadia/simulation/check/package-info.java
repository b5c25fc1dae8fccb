// SPDX-License-Identifier: Apache-2.0
/**
 * Invariants that hold after every step, under any fault. The checks observe the brokers from
 * outside and remember the whole run.
 */
@NullMarked
package dev.almadia.simulation.check;

import org.jspecify.annotations.NullMarked;
