// SPDX-License-Identifier: Apache-2.0
/** Connects the Kafka port and its handlers to a running broker. */
@NullMarked
package dev.almadia.kafka;

import org.jspecify.annotations.NullMarked;
