// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fault with a start action and optional repeated steps. It ends with {@link Care#restore}.
 */
final class Case implements Fault {
  private static final Steps.Step NO_STEP = () -> -1;
  private static final Ending NO_ENDING = down -> "";

  /** What is to be done when all is restored. */
  interface Ending {
    /**
     * Does it.
     *
     * @param down brokers that had to be started
     * @return what is to be added to the text
     */
    String end(Set<Integer> down);
  }

  private final Site site;
  private final Supplier<String> beginning;
  private final Steps.Step step;
  private final Ending ending;
  private volatile String text;
  private @Nullable Steps steps;

  private Case(Site site, String text, Supplier<String> beginning, Steps.Step step, Ending ending) {
    this.site = site;
    this.text = text;
    this.beginning = beginning;
    this.step = step;
    this.ending = ending;
  }

  /**
   * One act.
   *
   * @param text until it has begun
   * @param beginning gives the text from then on
   */
  static Case of(Site site, String text, Supplier<String> beginning) {
    return new Case(site, text, beginning, NO_STEP, NO_ENDING);
  }

  /** Only steps, from the first moment until it is healed. */
  static Case of(Site site, String text, Steps.Step step) {
    return new Case(site, text, () -> text, step, NO_ENDING);
  }

  /** The same, with something to do when all is restored. */
  Case then(Ending newEnding) {
    return new Case(site, text, beginning, step, newEnding);
  }

  @Override
  public String text() {
    return text;
  }

  @Override
  public void begin() {
    text = beginning.get();
    steps = Steps.begin(step);
  }

  @Override
  public void heal(Set<Integer> ended) {
    Set<Integer> down = new TreeSet<>(ended);
    try {
      if (steps != null) {
        steps.end();
      }
    } finally {
      down.addAll(Care.ended(site));
      Care.restore(site);
    }
    String begun = text;
    text = begun + ending.end(down);
  }
}
