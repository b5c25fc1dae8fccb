// SPDX-License-Identifier: Apache-2.0

/** Replaces damaged entries by intact copies. */
@NullMarked
package dev.almadia.broker.partition.repair;

import org.jspecify.annotations.NullMarked;
