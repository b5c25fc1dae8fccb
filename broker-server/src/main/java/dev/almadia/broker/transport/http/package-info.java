// SPDX-License-Identifier: Apache-2.0
/** The HTTP port for metrics and health checks. */
@NullMarked
package dev.almadia.broker.transport.http;

import org.jspecify.annotations.NullMarked;
