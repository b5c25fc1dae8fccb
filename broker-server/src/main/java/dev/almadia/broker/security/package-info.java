// SPDX-License-Identifier: Apache-2.0
/**
 * Decides what callers may do. The packages below handle TLS, credentials, quotas and the audit
 * log.
 */
@NullMarked
package dev.almadia.broker.security;

import org.jspecify.annotations.NullMarked;
