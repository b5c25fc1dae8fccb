// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

/** One direction of a link is either cut or delayed. */
public record Trouble(boolean cut, int delayMillis, int jitterMillis) {
  public static final Trouble CUT = new Trouble(true, 0, 0);
}
