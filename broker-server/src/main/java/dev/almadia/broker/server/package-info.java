// SPDX-License-Identifier: Apache-2.0
/** Assembles, starts and stops a broker. */
@NullMarked
package dev.almadia.broker.server;

import org.jspecify.annotations.NullMarked;
