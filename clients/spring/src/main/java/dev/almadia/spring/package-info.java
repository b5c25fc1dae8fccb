// SPDX-License-Identifier: Apache-2.0
/**
 * The Spring Boot starter. It connects beans to the Java client, which does all retries and
 * commits.
 */
@NullMarked
package dev.almadia.spring;

import org.jspecify.annotations.NullMarked;
