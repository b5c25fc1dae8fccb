// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

/** A permanent failure of one broker, which the others must tolerate. */
enum LastingFault {
  DOWN("is down"),
  PAUSED("stands still"),
  ISOLATED("is cut off"),
  DEAF("hears no other"),
  MUTE("is not heard"),
  FLAPPING("comes and goes");

  private static final long FLAP_MILLIS_MAX = 3_000;

  private final String text;

  LastingFault(String text) {
    this.text = text;
  }

  Fault of(int broker) {
    return Fault.of(
        FaultShape.text(broker) + " " + text + " for ever", active -> begin(active, broker));
  }

  private void begin(ActiveFault active, int broker) {
    switch (this) {
      case DOWN -> active.kill(broker);
      case PAUSED -> active.pause(broker);
      case ISOLATED -> active.shapeNetwork((from, to) -> from != broker && to != broker);
      case DEAF -> active.shapeNetwork((from, to) -> to != broker);
      case MUTE -> active.shapeNetwork((from, to) -> from != broker);
      case FLAPPING -> flap(active, broker, LinkImpairment.CUT);
    }
  }

  private static void flap(ActiveFault active, int broker, LinkImpairment trouble) {
    for (int other : active.shape().all()) {
      if (other != broker) {
        active.troubleBoth(broker, other, trouble);
      }
    }
    LinkImpairment next = trouble.cut() ? LinkImpairment.NONE : LinkImpairment.CUT;
    // Cut so long that it loses what it leads: the others have to do without it.
    long least = trouble.cut() ? FLAP_MILLIS_MAX : 1;
    active.later(least + active.random().below(FLAP_MILLIS_MAX), () -> flap(active, broker, next));
  }
}
