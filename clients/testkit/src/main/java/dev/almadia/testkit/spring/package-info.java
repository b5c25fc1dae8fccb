// SPDX-License-Identifier: Apache-2.0
/** Real brokers for the contexts of Spring's tests. */
@NullMarked
package dev.almadia.testkit.spring;

import org.jspecify.annotations.NullMarked;
