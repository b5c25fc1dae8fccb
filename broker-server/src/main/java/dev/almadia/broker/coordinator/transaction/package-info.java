// SPDX-License-Identifier: Apache-2.0
/** TransactionService, and the work of deciding logs: decisions, their delivery, and expiry. */
@NullMarked
package dev.almadia.broker.coordinator.transaction;

import org.jspecify.annotations.NullMarked;
