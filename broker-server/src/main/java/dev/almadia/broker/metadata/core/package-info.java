// SPDX-License-Identifier: Apache-2.0
/**
 * The metadata image and the commands that change it. Applying a command is frozen (see {@link
 * dev.almadia.broker.metadata.core.frozen}), because each start replays the commands of all earlier
 * versions. Pure.
 */
@NullMarked
package dev.almadia.broker.metadata.core;

import org.jspecify.annotations.NullMarked;
