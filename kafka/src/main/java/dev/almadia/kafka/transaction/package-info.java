// SPDX-License-Identifier: Apache-2.0
/** Kafka's transaction APIs: those of producers, and those of operators. */
@NullMarked
package dev.almadia.kafka.transaction;

import org.jspecify.annotations.NullMarked;
