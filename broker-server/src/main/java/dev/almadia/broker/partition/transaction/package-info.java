// SPDX-License-Identifier: Apache-2.0
/**
 * What the leader of a partition appends for transactions: releases, drops and its own decisions.
 */
@NullMarked
package dev.almadia.broker.partition.transaction;

import org.jspecify.annotations.NullMarked;
