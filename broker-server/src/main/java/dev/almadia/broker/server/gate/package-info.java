// SPDX-License-Identifier: Apache-2.0
/** Checks each gRPC call against the access rule in its proto file. */
@NullMarked
package dev.almadia.broker.server.gate;

import org.jspecify.annotations.NullMarked;
