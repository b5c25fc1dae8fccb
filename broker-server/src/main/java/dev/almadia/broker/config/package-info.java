// SPDX-License-Identifier: Apache-2.0
/** Broker settings: typed, with defaults, validated before the broker starts. */
@NullMarked
package dev.almadia.broker.config;

import org.jspecify.annotations.NullMarked;
