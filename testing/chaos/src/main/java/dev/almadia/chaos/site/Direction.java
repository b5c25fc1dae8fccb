// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

/** A direction between two hosts, each a broker or {@link Network#CLIENTS}. */
public record Direction(int from, int to) {}
