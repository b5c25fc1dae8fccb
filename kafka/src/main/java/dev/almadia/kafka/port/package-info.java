// SPDX-License-Identifier: Apache-2.0
/** Connections, frames, bounds, SASL, and the order of requests. */
@NullMarked
package dev.almadia.kafka.port;

import org.jspecify.annotations.NullMarked;
