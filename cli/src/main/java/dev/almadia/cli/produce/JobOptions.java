// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.DedupWindow;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Options of {@code produce} that give records a delivery time. It also warns of ids and times in
 * the input that have no effect. One thread.
 */
final class JobOptions {
  private static final String DELIVER_AT = "almadia-deliver-at";

  /** Fewer digits are a time before March 1973, and so most likely seconds. */
  private static final Pattern MILLISECONDS = Pattern.compile("\\s*[0-9]{12,18}\\s*");

  @Option(
      names = "--delay",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "Scheduled queue groups deliver each record this long after it was read from the input")
  private @Nullable Duration delay;

  @Option(
      names = "--deliver-at",
      paramLabel = "MOMENT",
      description =
          "Scheduled queue groups deliver the records at this time, such as 2027-01-31T09:00Z")
  private @Nullable String moment;

  private @Nullable Instant time;
  private String topic = "";

  /** Asked at the first id, and null afterwards. */
  private @Nullable BooleanSupplier ignoresIds;

  private boolean isToWarnOfTimes = true;

  /** Throws a {@link CliException} if the options do not fit together. */
  void check() {
    if (delay != null && moment != null) {
      throw CliException.usage("--delay and --deliver-at exclude each other");
    }
    try {
      time = moment == null ? null : TimestampParser.parse(moment, ZoneOffset.UTC);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--deliver-at: " + e.getMessage());
    }
  }

  /** Throws unless a queue group of the topic would deliver at the wanted time. */
  void checkTopic(AlmadiaClient client, Topic found) {
    topic = found.getTopic();
    // That is so only until an upgrade to brokers with a default window is finished.
    ignoresIds = () -> !TopicRules.refusesIds(found) && !DedupWindow.isOn(client.admin(), found);
    Instant due = due();
    try {
      if (due != null) {
        var _ = client.withDeliveryTime(topic, Record.getDefaultInstance(), due);
      }
    } catch (IllegalArgumentException e) {
      throw CliException.usage(
          (delay == null ? "--deliver-at" : "--delay")
              + " must name a time from the year 1970 to 9999");
    }
  }

  private @Nullable Instant due() {
    return delay == null ? time : Instant.now().plus(delay);
  }

  /** Returns the record with the delivery time, if there is one. */
  RecordInput.Item complete(RecordInput.Item item, Console console) {
    return item.with(complete(item.record(), console), item.partition());
  }

  private Record complete(Record record, Console console) {
    if (ignoresIds != null && !record.getRecordId().isEmpty()) {
      if (ignoresIds.getAsBoolean()) {
        console.say(
            ("almadia: warning: record ids remove no duplicates in topic '" + topic)
                + ("'; topics alter " + topic + " --config dedup.window=1h"));
      }
      ignoresIds = null;
    }
    Instant due = due();
    if (due != null) {
      // The last header of this name counts.
      ByteString digits = ByteString.copyFromUtf8(Long.toString(due.toEpochMilli()));
      return record.toBuilder()
          .addHeaders(Header.newBuilder().setKey(DELIVER_AT).setValue(digits))
          .build();
    }
    for (int i = 0; isToWarnOfTimes && i < record.getHeadersCount(); i++) {
      Header header = record.getHeaders(i);
      if (header.getKey().equals(DELIVER_AT)
          && !MILLISECONDS.matcher(header.getValue().toStringUtf8()).matches()) {
        isToWarnOfTimes = false;
        console.say(
            "almadia: warning: a header "
                + DELIVER_AT
                + " is not milliseconds since 1970, so its job runs at once or is dead; use --delay or --deliver-at");
      }
    }
    return record;
  }
}
