// SPDX-License-Identifier: Apache-2.0
/**
 * Tracing with OpenTelemetry. Needs {@code io.opentelemetry:opentelemetry-api}, an optional
 * dependency.
 */
@NullMarked
package dev.almadia.client.opentelemetry;

import org.jspecify.annotations.NullMarked;
