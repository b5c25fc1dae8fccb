// SPDX-License-Identifier: Apache-2.0
/** The process in which the Java test kit runs its brokers. */
@NullMarked
package dev.almadia.broker.testkit;

import org.jspecify.annotations.NullMarked;
