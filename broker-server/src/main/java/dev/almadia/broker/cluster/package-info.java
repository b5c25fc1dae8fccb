// SPDX-License-Identifier: Apache-2.0
/** The control plane: topics, brokers, replicas, operations and health. */
@NullMarked
package dev.almadia.broker.cluster;

import org.jspecify.annotations.NullMarked;
