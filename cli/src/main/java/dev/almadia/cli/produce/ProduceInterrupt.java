// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Producer;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * Handles Ctrl-C during {@code produce}. It waits for outstanding acknowledgements and reports how
 * many records are stored, so that the user knows what to resend.
 */
final class ProduceInterrupt implements AutoCloseable {
  /** A person waits for the prompt, so the summary comes even if answers are missing. */
  private static final Duration ANSWERS_MAX = Duration.ofSeconds(3);

  private final Console console;
  private final Producer producer;
  private final DeliveryTally tally;
  private final Runnable sayHowToGoOn;
  private final ExitHook hook;
  private volatile boolean isExiting;

  ProduceInterrupt(Console console, Producer producer, DeliveryTally tally, Runnable sayHowToGoOn) {
    this.console = console;
    this.producer = producer;
    this.tally = tally;
    this.sayHowToGoOn = sayHowToGoOn;
    this.hook = new ExitHook("almadia-produce-end", this::end);
  }

  private void end() {
    isExiting = true;
    tally.stop();
    boolean isAnswered = producer.flush(ANSWERS_MAX);
    try {
      tally.flushAcks();
    } catch (CliException e) {
      console.say("almadia: " + e.line());
    }
    console.sayLast(
        "interrupted; "
            + Units.records(tally.acknowledged())
            + " acknowledged"
            + (isAnswered && tally.all() == tally.acknowledged()
                ? ""
                : "; others were sent, and may be in the topic or not"));
    sayHowToGoOn.run();
  }

  /** After Ctrl-C, blocks until the shutdown hook has printed its summary and ended the JVM. */
  void blockIfExiting() {
    if (isExiting) {
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void close() {
    hook.close();
  }
}
