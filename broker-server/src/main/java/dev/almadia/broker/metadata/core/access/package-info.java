// SPDX-License-Identifier: Apache-2.0
/**
 * The replicated state of security: mode, bindings, API keys, quotas and refused certificates.
 * Pure.
 */
@NullMarked
package dev.almadia.broker.metadata.core.access;

import org.jspecify.annotations.NullMarked;
