// SPDX-License-Identifier: Apache-2.0
/**
 * Clients for simulated and real clusters. They call the public API through the generated stubs,
 * record a history, and immediately report invalid responses.
 */
@NullMarked
package dev.almadia.simulation.workload;

import org.jspecify.annotations.NullMarked;
