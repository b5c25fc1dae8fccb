// SPDX-License-Identifier: Apache-2.0
/** A network on loopback that tests and the demo can cut. It needs no privileges. */
@NullMarked
package dev.almadia.broker.loopback;

import org.jspecify.annotations.NullMarked;
