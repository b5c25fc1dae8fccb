// SPDX-License-Identifier: Apache-2.0

/** The broker's object store: its requests, its layout, and the cache of its ranges. */
@NullMarked
package dev.almadia.broker.partition.tier;

import org.jspecify.annotations.NullMarked;
