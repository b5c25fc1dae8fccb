// SPDX-License-Identifier: Apache-2.0
/**
 * The simulated network: faulty paths between hosts, ordered connections over them, and Raft links
 * and gRPC calls on top. Everything runs on the simulation thread.
 */
@NullMarked
package dev.almadia.simulation.net;

import org.jspecify.annotations.NullMarked;
