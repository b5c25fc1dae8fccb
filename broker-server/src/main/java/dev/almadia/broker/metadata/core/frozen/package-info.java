// SPDX-License-Identifier: Apache-2.0
/**
 * Rules for applying log entries. They never change, not even to become stricter: brokers of all
 * versions apply the same entries, and each start rebuilds the metadata from its first entry. A new
 * rule is added beside the old one and applies from a feature level on. Request validation lives
 * elsewhere and may change at any time. Pure.
 */
@NullMarked
package dev.almadia.broker.metadata.core.frozen;

import org.jspecify.annotations.NullMarked;
