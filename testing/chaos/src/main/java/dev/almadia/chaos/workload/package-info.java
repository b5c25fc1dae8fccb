// SPDX-License-Identifier: Apache-2.0
/** Workloads that record every request and response. */
@NullMarked
package dev.almadia.chaos.workload;

import org.jspecify.annotations.NullMarked;
