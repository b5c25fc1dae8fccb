// SPDX-License-Identifier: Apache-2.0
/** Clients that grant and revoke rights, and tenants that try them. */
@NullMarked
package dev.almadia.simulation.workload.access;

import org.jspecify.annotations.NullMarked;
