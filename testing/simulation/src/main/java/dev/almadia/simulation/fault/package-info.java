// SPDX-License-Identifier: Apache-2.0
/**
 * Fault plans, derived from the seed, and their execution. The kinds of fault are in {@code kinds}.
 */
@NullMarked
package dev.almadia.simulation.fault;

import org.jspecify.annotations.NullMarked;
