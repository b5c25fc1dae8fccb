// SPDX-License-Identifier: Apache-2.0
/** Real brokers for tests. */
@NullMarked
package dev.almadia.testkit;

import org.jspecify.annotations.NullMarked;
