// SPDX-License-Identifier: Apache-2.0
/** Members and operators of consumer groups. */
@NullMarked
package dev.almadia.simulation.workload.group;

import org.jspecify.annotations.NullMarked;
