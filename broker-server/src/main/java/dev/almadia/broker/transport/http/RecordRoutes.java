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
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Serves /v1/topics/TOPIC/records: records without base64 and batches. Steps of the exchange. */
final class RecordRoutes {
  private static final Pattern PATH = Pattern.compile("/v1/topics/([^/]+)/(records|latest)/?");
  private static final Pattern AGO = Pattern.compile("@-([0-9]{1,9})([smhd])");
  private static final List<String> READ_PARAMETERS =
      List.of(
          "from",
          "to",
          "offsets",
          "follow",
          "count",
          "partition",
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
    SubscribeRequest.Builder subscription =
        SubscribeRequest.newBuilder()
            .setTopic(topic)
            .setStart(position("from", request.text("from").orElse("start")))
            .setOnDataLoss(onDataLoss(request.text("on-data-loss").orElse("fail")));
    if (!request.flag("follow", false) || request.text("to").isPresent()) {
      subscription.setStop(position("to", request.text("to").orElse("end")));
    }
    subscription.addAllPartitions(partitions(request));
    subscription
        .getFilterBuilder()
        .setKeyPrefix(request.bytes("key-prefix").orElse(ByteString.EMPTY))
        .addAllHeaders(headers(request));
    long count =
        request
            .text("count")
            .map(text -> Request.number("count", text, 1, Long.MAX_VALUE))
            .orElse(Long.MAX_VALUE);
    RecordDecoding decoding = new RecordDecoding(exchange, rpcs, topic);
    new ResumableSubscription(exchange, rpcs, subscription.build())
        .start(
            request.text("offsets").orElse(""),
            cursor -> new RecordEncoder(topic, StreamFormat.of(request), cursor, count, decoding));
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

  private static Position position(String name, String text) {
    Position.Builder position = Position.newBuilder();
    Matcher ago = AGO.matcher(text);
    if (text.equals("start")) {
      position.setEarliest(Earliest.getDefaultInstance());
    } else if (text.equals("end") || text.equals("@now")) {
      position.setLatest(Latest.getDefaultInstance());
    } else if (text.matches("[0-9]{1,18}")) {
      position.setOffset(Long.parseLong(text));
    } else if (text.matches("-[0-9]{1,18}")) {
      position.setTailRecords(-Long.parseLong(text));
    } else if (ago.matches()) {
      Duration age =
          Duration.parse((text.endsWith("d") ? "P" : "PT") + ago.group(1) + ago.group(2));
      position.setTimestampMs(Math.max(0, System.currentTimeMillis() - age.toMillis()));
    } else if (text.startsWith("@")) {
      try {
        position.setTimestampMs(
            TimestampParser.parse(text.substring(1), ZoneOffset.UTC).toEpochMilli());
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
