// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.SchemaClient;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Lets the brokers decode. It outlasts an outage as a subscription does. One thread. */
final class BrokerDecoder implements Decoder {
  private static final Duration OUTAGE_MAX = Duration.ofMinutes(2);
  private static final long PAUSE_MS = 200;

  private final SchemaClient schemas;
  private final DecodeRequest choices;
  private final Console console;

  /** Fails at once if the brokers cannot decode, before a group commits anything. */
  BrokerDecoder(SchemaClient schemas, DecodeRequest choices, Console console) {
    this.schemas = schemas;
    this.choices = choices;
    this.console = console;
    var _ = schemas.decode("", List.of());
  }

  @Override
  public List<DecodedRecord> decode(String topic, List<Record> records) {
    long startNanos = System.nanoTime();
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return schemas.decode(choices.toBuilder().setTopic(topic).addAllRecords(records).build());
      } catch (AlmadiaException e) {
        if (!e.isTransient() || System.nanoTime() - startNanos > OUTAGE_MAX.toNanos()) {
          throw e;
        }
        if (isFirst) {
          console.say("almadia: cannot decode now, trying again: " + Errors.oneLine(Errors.why(e)));
        }
        pause(e);
      }
    }
  }

  private static void pause(AlmadiaException failure) {
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure;
    }
  }
}
