// SPDX-License-Identifier: Apache-2.0
/** State and decisions of a consumer group coordinator. Pure. */
@NullMarked
package dev.almadia.broker.coordinator.core;

import org.jspecify.annotations.NullMarked;
