// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fault with a start action and optional repeated steps. It ends with {@link Recovery#restore}.
 */
final class ScriptedFault implements Fault {
  private static final RepeatingTask.Step NO_STEP = () -> -1;
  private static final Ending NO_ENDING = down -> "";

  /** This step runs after everything was restored. */
  interface Ending {
    /**
     * Runs the step.
     *
     * @param down brokers that had to be started
     * @return what is to be added to the text
     */
    String end(Set<Integer> down);
  }

  private final Site site;
  private final Supplier<String> beginning;
  private final RepeatingTask.Step step;
  private final Ending ending;
  private volatile String text;
  private @Nullable RepeatingTask steps;

  private ScriptedFault(
      Site site, String text, Supplier<String> beginning, RepeatingTask.Step step, Ending ending) {
    this.site = site;
    this.text = text;
    this.beginning = beginning;
    this.step = step;
    this.ending = ending;
  }

  /**
   * Creates a fault with one step.
   *
   * @param text until it has begun
   * @param beginning gives the text from then on
   */
  static ScriptedFault of(Site site, String text, Supplier<String> beginning) {
    return new ScriptedFault(site, text, beginning, NO_STEP, NO_ENDING);
  }

  /** Only steps, from the first moment until it is healed. */
  static ScriptedFault of(Site site, String text, RepeatingTask.Step step) {
    return new ScriptedFault(site, text, () -> text, step, NO_ENDING);
  }

  ScriptedFault then(Ending newEnding) {
    return new ScriptedFault(site, text, beginning, step, newEnding);
  }

  @Override
  public String text() {
    return text;
  }

  @Override
  public void begin() {
    text = beginning.get();
    steps = RepeatingTask.begin(step);
  }

  @Override
  public void heal(Set<Integer> ended) {
    Set<Integer> down = new TreeSet<>(ended);
    try {
      if (steps != null) {
        steps.end();
      }
    } finally {
      down.addAll(Recovery.ended(site));
      Recovery.restore(site);
    }
    String begun = text;
    text = begun + ending.end(down);
  }
}
