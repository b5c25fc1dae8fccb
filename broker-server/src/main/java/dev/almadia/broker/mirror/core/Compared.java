// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGroup;
import java.util.List;
import java.util.Set;

/**
 * How one kind of state compares with the source's, after a round has copied what it could.
 *
 * @param topics those that were compared. Nothing is known about any other
 */
public record Compared(Set<String> topics, List<MirrorGap> gaps, List<MirrorGroup> groups) {}
