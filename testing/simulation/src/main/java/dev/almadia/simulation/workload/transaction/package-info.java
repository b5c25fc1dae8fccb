// SPDX-License-Identifier: Apache-2.0
/** Transactional clients: a bank, an exactly-once pipeline, and their auditor. */
@NullMarked
package dev.almadia.simulation.workload.transaction;

import org.jspecify.annotations.NullMarked;
