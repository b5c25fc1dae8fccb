// SPDX-License-Identifier: Apache-2.0
/** TLS on the broker's ports and on the connections between brokers. */
@NullMarked
package dev.almadia.broker.security.tls;

import org.jspecify.annotations.NullMarked;
