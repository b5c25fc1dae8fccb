// SPDX-License-Identifier: Apache-2.0
/** Clients that manage topics, trim logs, and operate brokers and replicas. */
@NullMarked
package dev.almadia.simulation.workload.admin;

import org.jspecify.annotations.NullMarked;
