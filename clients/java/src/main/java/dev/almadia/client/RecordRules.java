// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetRecordRulesRequest;
import dev.almadia.v1.GetRecordRulesResponse;
import dev.almadia.v1.Header;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Notices record ids and delivery times that would have no effect. One for each client, which asks
 * only about topics that get an id or a time. Thread-safe.
 */
final class RecordRules {
  static final String DELIVER_AT = "almadia-deliver-at";
  static final String RETENTION_ADVICE =
      "Raise retention.time, or name the queue group in retention.group";
  static final Duration CACHED = Duration.ofSeconds(60);

  /** A flush waits for the check of ids, so that a short program gets its warning. */
  private static final Duration IDS_CHECK = Duration.ofSeconds(2);

  /** Clocks may differ by less. */
  private static final long EARLY_MS = 60_000;

  private static final int TOPICS_MAX = 10_000;

  /** In March 1973. As seconds, it is in the year 5138. */
  private static final long TIME_MS_MIN = 100_000_000_000L;

  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");
  private static final Instant TIME_MAX = Instant.parse("9999-12-31T00:00:00Z");

  private record Known(GetRecordRulesResponse rules, long sinceNanos) {}

  private final BrokerConnections brokers;
  private final FailureLog log =
      new FailureLog(LoggerFactory.getLogger(Producer.class), System::nanoTime);
  private final Map<String, Known> known = new ConcurrentHashMap<>();
  private final Map<String, Long> idsCheckedNanos = new ConcurrentHashMap<>();

  RecordRules(BrokerConnections brokers) {
    this.brokers = brokers;
  }

  /**
   * Warns if the topic ignores ids. Call it after a write, which may have created the topic.
   *
   * @return a future that never fails; null if the topic was checked recently
   */
  @Nullable CompletableFuture<?> checkIds(String topic) {
    Long checkedNanos = idsCheckedNanos.get(topic);
    if (checkedNanos != null && isFresh(checkedNanos)) {
      return null;
    }
    remember(idsCheckedNanos, topic, System.nanoTime());
    return UnaryCalls.ask(
            brokers.current(),
            ProducerServiceGrpc.getGetRecordRulesMethod(),
            request(topic),
            IDS_CHECK)
        .handle((rules, unanswered) -> {
          if (rules != null && rules.getDedupWindowMs() == 0) {
            log.warn(
                "ids of " + topic,
                "record ids remove no duplicates in topic '"
                    + topic
                    + "'. To change that, run: almadia topics alter "
                    + topic
                    + " --config dedup.window=1h",
                null);
          }
          return rules;
        });
  }

  /** Warns of a header almadia-deliver-at that does not mean what its writer thinks. */
  void checkHeaders(String topic, Record record) {
    for (int i = 0; i < record.getHeadersCount(); i++) {
      Header header = record.getHeaders(i);
      if (header.getKey().equals(DELIVER_AT) && timeOf(header.getValue()) < TIME_MS_MIN) {
        log.warn(
            "time of " + topic,
            "a record for topic '"
                + topic
                + "' has a header "
                + DELIVER_AT
                + " that is not milliseconds since 1970 in decimal digits, so its job "
                + (timeOf(header.getValue()) < 0 ? "will be dead" : "runs at once")
                + ". Use sendAt or sendAfter",
            null);
      }
    }
  }

  /** Whether the record's time lies clearly ahead. */
  static boolean isEarly(Record record) {
    for (int i = 0; i < record.getHeadersCount(); i++) {
      Header header = record.getHeaders(i);
      if (header.getKey().equals(DELIVER_AT)
          && timeOf(header.getValue()) > System.currentTimeMillis() + EARLY_MS) {
        return true;
      }
    }
    return false;
  }

  /** -1 if the value is no time. */
  private static long timeOf(ByteString value) {
    String text = value.toStringUtf8().strip();
    return DIGITS.matcher(text).matches() ? Long.parseLong(text) : -1;
  }

  /** The time after a delay that a caller gave. */
  static Instant after(Duration delay) {
    Instant now = Instant.now();
    if (delay.isNegative() || delay.toSeconds() > TIME_MAX.getEpochSecond()) {
      throw new IllegalArgumentException("delay: from 0, and it must end before the year 10000");
    }
    return now.plus(delay);
  }

  /** Returns the record with this time in its header, in place of any other. */
  static Record withTime(Record record, Instant time) {
    if (time.isBefore(Instant.EPOCH) || time.isAfter(TIME_MAX)) {
      throw new IllegalArgumentException("time: from the year 1970 to 9999");
    }
    Record.Builder timed = record.toBuilder().clearHeaders();
    record.getHeadersList().stream()
        .filter(header -> !header.getKey().equals(DELIVER_AT))
        .forEach(timed::addHeaders);
    ByteString digits = ByteString.copyFromUtf8(Long.toString(time.toEpochMilli()));
    return timed.addHeaders(Header.newBuilder().setKey(DELIVER_AT).setValue(digits)).build();
  }

  /**
   * Throws unless a queue group would deliver a record of the topic at this time. It blocks while
   * it asks a broker, and never refuses by a cached answer.
   */
  void checkTime(String topic, Instant time, Duration timeout) {
    Known cached = known.get(topic);
    if (cached != null
        && isFresh(cached.sinceNanos())
        && objection(topic, cached.rules(), time) == null) {
      return;
    }
    GetRecordRulesResponse rules = fetch(topic, timeout);
    remember(known, topic, new Known(rules, System.nanoTime()));
    String objection = objection(topic, rules, time);
    if (objection != null) {
      throw ProducerErrors.refusal(
          ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
          "The record cannot be delivered at " + time + ": " + objection,
          Map.of("field", DELIVER_AT, "value", time.toString(), "rule", objection));
    }
  }

  private static @Nullable String objection(
      String topic, GetRecordRulesResponse rules, Instant time) {
    if (!rules.getScheduled()) {
      return "no queue group of topic '"
          + topic
          + "' waits for such times. Create one with --scheduled, or run: almadia queues alter"
          + " GROUP --scheduled";
    }
    long keptMs = rules.getRetentionTimeMs();
    if (keptMs >= 0 && time.toEpochMilli() - System.currentTimeMillis() > keptMs) {
      return "topic '" + topic + "' removes it after " + keptMs / 1_000 + " s. " + RETENTION_ADVICE;
    }
    return null;
  }

  /** Asks in rounds, so that a long wait is logged. */
  private GetRecordRulesResponse fetch(String topic, Duration timeout) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    long roundNanos = brokers.clock().realTime(SafeListener.WAIT_LOGGED).toNanos();
    OutageLog outage = new OutageLog(log, brokers.clock(), "a record for topic '" + topic + "'");
    while (true) {
      long beganNanos = System.nanoTime();
      Duration round = Duration.ofNanos(Math.min(roundNanos, endNanos - beganNanos));
      try {
        GetRecordRulesResponse rules =
            new UnaryCalls(brokers)
                .read(ProducerServiceGrpc.getGetRecordRulesMethod(), request(topic), round, round);
        boolean unused = outage.maybeLogEnd();
        return rules;
      } catch (AlmadiaException e) {
        // A round ends early after a refusal, an interrupt, or at the deadline.
        boolean hasEndedEarly = System.nanoTime() - beganNanos < roundNanos / 2;
        if (hasEndedEarly
            || !e.isTransient()
            || brokers.isClosed()
            || round.toNanos() < roundNanos) {
          throw e;
        }
        boolean unused = outage.maybeLogFailure(e);
      }
    }
  }

  private static GetRecordRulesRequest request(String topic) {
    return GetRecordRulesRequest.newBuilder().setTopic(topic).build();
  }

  private boolean isFresh(long sinceNanos) {
    return brokers.clock().nanosSince(sinceNanos) < CACHED.toNanos();
  }

  private static <T> void remember(Map<String, T> cache, String topic, T value) {
    if (cache.size() >= TOPICS_MAX) {
      cache.clear();
    }
    cache.put(topic, value);
  }
}
