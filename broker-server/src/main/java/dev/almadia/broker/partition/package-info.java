// SPDX-License-Identifier: Apache-2.0
/**
 * The partitions of this broker: their logs, the writes and reads of both protocols, retention,
 * segments and tiering. This package itself has ProducerService and ConsumerService, whose handlers
 * run on event loops of gRPC and never block.
 */
@NullMarked
package dev.almadia.broker.partition;

import org.jspecify.annotations.NullMarked;
