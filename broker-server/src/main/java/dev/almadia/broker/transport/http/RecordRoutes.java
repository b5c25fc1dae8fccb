// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Latest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.SubscribeRequest;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Serves /v1/topics/TOPIC/records: records without base64 and batches. Steps of the exchange. */
final class RecordRoutes {
  private static final Pattern PATH = Pattern.compile("/v1/topics/([^/]+)/(records|latest)/?");
  private static final String DURATION = "[0-9]{1,9}[smhd]";
  private static final List<String> READ_PARAMETERS =
      List.of(
          "from",
          "to",
          "offsets",
          "follow",
          "count",
          "partition",
          "max-lateness",
          "time-zone",
          "key",
          "search",
          "where",
          "key-prefix",
          "header",
          "on-data-loss",
          RecordDecoding.PARAMETER,
          "message");

  private RecordRoutes() {}

  static void serve(Exchange exchange, Rpcs rpcs) {
    Request request = exchange.request();
    Matcher path = PATH.matcher(request.path());
    if (!path.matches()) {
      throw HttpFailure.unknownPath(
          request.path(),
          "records are at /v1/topics/TOPIC/records, the value of a key at /v1/topics/TOPIC/latest,"
              + " and work at /v1/topics/TOPIC/queues/GROUP/receive");
    }
    boolean isLatest = path.group(2).equals("latest");
    if (isLatest) {
      exchange.requireMethod("GET");
    } else {
      exchange.requireMethod("GET", "POST");
    }
    List<String> known =
        isLatest
            ? LatestRoute.PARAMETERS
            : request.is("GET") ? READ_PARAMETERS : RecordBodies.PARAMETERS;
    request.allowParameters(known);
    if (isLatest) {
      LatestRoute.serve(exchange, rpcs, path.group(1));
    } else if (request.is("POST")) {
      RecordBodies.write(exchange, rpcs, path.group(1));
    } else if (ResponseStream.reserve(exchange)) {
      read(exchange, rpcs, path.group(1));
    }
  }

  private static void read(Exchange exchange, Rpcs rpcs, String topic) {
    Request request = exchange.request();
    ZoneId zone = zone(request.text("time-zone").orElse("UTC"));
    Position from = position("from", request.text("from").orElse("start"), zone);
    Position to = position("to", request.text("to").orElse("end"), zone);
    RecordSelection selection = new RecordSelection(request, from, to);
    Position stop = stop(request, to, selection.isByTime());
    SubscribeRequest.Builder subscription =
        SubscribeRequest.newBuilder()
            .setTopic(topic)
            .setStart(from)
            .setFilter(selection.filter())
            .setOnDataLoss(onDataLoss(request.text("on-data-loss").orElse("fail")));
    if (!request.flag("follow", false) || request.text("to").isPresent()) {
      subscription.setStop(stop);
    }
    subscription.addAllPartitions(partitions(request));
    long count =
        request
            .text("count")
            .map(text -> Request.number("count", text, 1, Long.MAX_VALUE))
            .orElse(Long.MAX_VALUE);
    RecordDecoding decoding =
        new RecordDecoding(exchange, rpcs, topic, RecordSelection.isSearch(request));
    var stream = new ResumableSubscription(exchange, rpcs, subscription.build());
    stream.start(
        request.text("offsets").orElse(""),
        cursor ->
            new RecordEncoder(
                new RecordEncoder.Output(
                    topic, stream.partitionCount(), StreamFormat.of(request), count),
                cursor,
                selection.heldBack(stream.isHeldBack()),
                decoding));
  }

  /** Records are not sorted by timestamp, so the last one of a time range may be anywhere. */
  private static Position stop(Request request, Position to, boolean isByTime) {
    String lateness = request.text("max-lateness").orElse(null);
    if (!isByTime || !to.hasTimestampMs()) {
      if (lateness != null && !(isByTime && request.text("to").orElse("").equals("@now"))) {
        throw HttpFailure.invalid("parameter", "max-lateness", "needs times in from and to");
      }
      return to;
    }
    if (lateness == null) {
      return Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    }
    if (!lateness.matches(DURATION)) {
      throw HttpFailure.invalid("max-lateness", lateness, "must be a time such as 0s, 5m or 1h");
    }
    return to.toBuilder().setTimestampMs(to.getTimestampMs() + millis(lateness)).build();
  }

  private static long millis(String duration) {
    return Duration.parse((duration.endsWith("d") ? "P" : "PT") + duration).toMillis();
  }

  private static ZoneId zone(String text) {
    try {
      return ZoneId.of(text);
    } catch (DateTimeException e) {
      throw HttpFailure.invalid(
          "time-zone",
          text,
          "must be a zone such as Europe/Madrid or +01:00; write a plus sign as %2B");
    }
  }

  private static Instant time(String text, ZoneId zone) {
    Instant utc = TimestampParser.parse(text, ZoneOffset.UTC);
    boolean namesZone = utc.equals(TimestampParser.parse(text, ZoneOffset.ofHours(-1)));
    return namesZone ? utc : utc.atZone(ZoneOffset.UTC).withZoneSameLocal(zone).toInstant();
  }

  static List<Integer> partitions(Request request) {
    return request.parameters("partition").stream()
        .flatMap(list -> Stream.of(list.toStringUtf8().split(",", -1)))
        .map(RecordRoutes::partition)
        .toList();
  }

  static int partition(String text) {
    return (int) Request.number("partition", text, 0, Integer.MAX_VALUE);
  }

  private static OnDataLoss onDataLoss(String text) {
    return switch (text) {
      case "fail" -> OnDataLoss.ON_DATA_LOSS_FAIL;
      case "skip" -> OnDataLoss.ON_DATA_LOSS_SKIP;
      default -> throw HttpFailure.invalid("on-data-loss", text, "must be fail or skip");
    };
  }

  static List<Header> headers(Request request) {
    List<Header> headers = new ArrayList<>();
    for (ByteString pair : request.parameters("header")) {
      int equals = pair.toString(StandardCharsets.ISO_8859_1).indexOf('=');
      if (equals < 1 || !pair.substring(0, equals).isValidUtf8()) {
        throw HttpFailure.invalid("header", pair.toStringUtf8(), "must be NAME=VALUE");
      }
      headers.add(
          Header.newBuilder()
              .setKeyBytes(pair.substring(0, equals))
              .setValue(pair.substring(equals + 1))
              .build());
    }
    return headers;
  }

  private static Position position(String name, String text, ZoneId zone) {
    Position.Builder position = Position.newBuilder();
    if (text.equals("start")) {
      position.setEarliest(Earliest.getDefaultInstance());
    } else if (text.equals("end") || text.equals("@now")) {
      position.setLatest(Latest.getDefaultInstance());
    } else if (text.matches("[0-9]{1,18}")) {
      position.setOffset(Long.parseLong(text));
    } else if (text.matches("-[0-9]{1,18}")) {
      position.setTailRecords(-Long.parseLong(text));
    } else if (text.matches("@-" + DURATION)) {
      position.setTimestampMs(Math.max(0, System.currentTimeMillis() - millis(text.substring(2))));
    } else if (text.startsWith("@")) {
      try {
        position.setTimestampMs(time(text.substring(1), zone).toEpochMilli());
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw HttpFailure.invalid(
            name,
            text,
            "must be a time such as @-1h or @2026-12-23T10:00:00Z; write a plus sign as %2B");
      }
    } else {
      throw HttpFailure.invalid(
          name, text, "must be start, end, an offset, -N for the last N records, or @TIME");
    }
    return position.build();
  }
}
