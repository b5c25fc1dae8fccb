// SPDX-License-Identifier: Apache-2.0
/** Makes, copies, compacts and deletes segments, on one thread of the broker. */
@NullMarked
package dev.almadia.broker.partition.segment;

import org.jspecify.annotations.NullMarked;
