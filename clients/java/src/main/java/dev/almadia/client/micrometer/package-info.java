// SPDX-License-Identifier: Apache-2.0
/** Optional client metrics for programs that use Micrometer. */
@NullMarked
package dev.almadia.client.micrometer;

import org.jspecify.annotations.NullMarked;
