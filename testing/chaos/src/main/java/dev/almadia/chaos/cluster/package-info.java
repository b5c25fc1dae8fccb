// SPDX-License-Identifier: Apache-2.0
/** A temporary cluster of broker processes, under which users test their own applications. */
@NullMarked
package dev.almadia.chaos.cluster;

import org.jspecify.annotations.NullMarked;
