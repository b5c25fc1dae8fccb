// SPDX-License-Identifier: Apache-2.0
/** Decisions about the cluster: bootstrap, replica moves, operations and their blockers. Pure. */
@NullMarked
package dev.almadia.broker.cluster.core;

import org.jspecify.annotations.NullMarked;
