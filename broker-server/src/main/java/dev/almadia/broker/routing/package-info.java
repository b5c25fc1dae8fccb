// SPDX-License-Identifier: Apache-2.0
/** Runs calls at the leaders of partitions, locally or by forwarding, and retries them. */
@NullMarked
package dev.almadia.broker.routing;

import org.jspecify.annotations.NullMarked;
