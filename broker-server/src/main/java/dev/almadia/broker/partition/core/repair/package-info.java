// SPDX-License-Identifier: Apache-2.0

/** The rules for the repair of damaged entries. Pure. */
@NullMarked
package dev.almadia.broker.partition.core.repair;

import org.jspecify.annotations.NullMarked;
