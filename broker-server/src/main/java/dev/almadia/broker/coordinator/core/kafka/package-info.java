// SPDX-License-Identifier: Apache-2.0
/** The rules of Kafka's classic group protocol. */
@NullMarked
package dev.almadia.broker.coordinator.core.kafka;

import org.jspecify.annotations.NullMarked;
