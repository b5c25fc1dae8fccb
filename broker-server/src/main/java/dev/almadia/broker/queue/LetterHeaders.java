// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the broker's headers on a dead letter say.
 *
 * @param source the original's partition
 * @param sourceOffset the original's offset
 * @param deliveries how often the original was delivered
 * @param reason why it died
 * @param copy the original without these headers; null if it did not fit
 */
record LetterHeaders(
    TopicPartition source,
    long sourceOffset,
    int deliveries,
    String reason,
    @Nullable Record copy) {
  private static final String PREFIX = "__dlq.errors.";
  private static final String OMITTED = "almadia-record-omitted";
  private static final Pattern INT = Pattern.compile("[0-9]{1,9}");
  private static final Pattern LONG = Pattern.compile("[0-9]{1,18}");

  /** The header that names the queue group. */
  static final String GROUP = PREFIX + "group";

  /** Empty if the record is no dead letter of this group. */
  static Optional<LetterHeaders> of(String group, Record stored) {
    // The broker's headers come last. The original may have its own of the same names before them.
    List<Header> headers = stored.getHeadersList();
    Map<String, String> added = new HashMap<>();
    for (int i = headers.size() - 1; i >= 0; i--) {
      String name = headers.get(i).getKey();
      if (!(name.startsWith(PREFIX) || name.equals(OMITTED)) || added.containsKey(name)) {
        break;
      }
      added.put(name, headers.get(i).getValue().toStringUtf8());
    }
    String topic = added.get(PREFIX + "topic");
    String partition = added.getOrDefault(PREFIX + "partition", "");
    String offset = added.getOrDefault(PREFIX + "offset", "");
    String deliveries = added.getOrDefault(PREFIX + "delivery.count", "");
    if (!group.equals(added.get(GROUP))
        || topic == null
        || !INT.matcher(partition).matches()
        || !LONG.matcher(offset).matches()) {
      return Optional.empty();
    }
    Record copy =
        stored.toBuilder()
            .clearHeaders()
            .addAllHeaders(headers.subList(0, headers.size() - added.size()))
            .build();
    return Optional.of(
        new LetterHeaders(
            TopicPartition.newBuilder()
                .setTopic(topic)
                .setPartition(Integer.parseInt(partition))
                .build(),
            Long.parseLong(offset),
            INT.matcher(deliveries).matches() ? Integer.parseInt(deliveries) : 0,
            added.getOrDefault(PREFIX + "message", ""),
            added.containsKey(OMITTED) ? null : copy));
  }
}
