// SPDX-License-Identifier: Apache-2.0
/** Real brokers for JUnit tests. */
@NullMarked
package dev.almadia.testkit;

import org.jspecify.annotations.NullMarked;
