// SPDX-License-Identifier: Apache-2.0
/** Handles, receipts and outcomes of transactions, and what a partition has staged for them. */
@NullMarked
package dev.almadia.broker.partition.core.transaction;

import org.jspecify.annotations.NullMarked;
