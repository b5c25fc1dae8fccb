// SPDX-License-Identifier: Apache-2.0
/** Plans, episodes and reports. */
@NullMarked
package dev.almadia.chaos.run;

import org.jspecify.annotations.NullMarked;
