// SPDX-License-Identifier: Apache-2.0
/** Decides which damaged entries are lost, and what stands in for them. */
@NullMarked
package dev.almadia.broker.partition.core.loss;

import org.jspecify.annotations.NullMarked;
