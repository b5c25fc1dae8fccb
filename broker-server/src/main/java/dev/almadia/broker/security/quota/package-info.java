// SPDX-License-Identifier: Apache-2.0
/** Each principal's limits on rates, connections and calls on this broker. */
@NullMarked
package dev.almadia.broker.security.quota;

import org.jspecify.annotations.NullMarked;
