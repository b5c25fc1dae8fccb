// SPDX-License-Identifier: Apache-2.0
/** Wire-level building blocks: byte slices, protobuf fields and forwarding hops. Pure. */
@NullMarked
package dev.almadia.broker.transport.core;

import org.jspecify.annotations.NullMarked;
