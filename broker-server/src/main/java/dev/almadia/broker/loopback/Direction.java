// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

/** A direction between two hosts, each a broker or {@link LoopbackNetwork#CLIENTS}. */
public record Direction(int from, int to) {}
