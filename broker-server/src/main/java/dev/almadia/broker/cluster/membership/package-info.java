// SPDX-License-Identifier: Apache-2.0
/** This broker's membership: joining, reports to other brokers, and readiness. */
@NullMarked
package dev.almadia.broker.cluster.membership;

import org.jspecify.annotations.NullMarked;
