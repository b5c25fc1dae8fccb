// SPDX-License-Identifier: Apache-2.0
/** The contract between the Kafka port and its handlers, and the translations that they share. */
@NullMarked
package dev.almadia.kafka.api;

import org.jspecify.annotations.NullMarked;
