// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves /v1/topics/TOPIC/queues/GROUP/…: leases records and settles them. Steps of the exchange.
 */
final class QueueRoutes {
  private static final Pattern PREFIX = Pattern.compile("/v1/topics/[^/]+/queues");
  private static final Pattern PATH =
      Pattern.compile(
          "/v1/topics/([^/]+)/queues/([^/]+)/(?:receive|leases/([^/]+)/(accept|release|reject|renew|return|postpone))/?");
  private static final Pattern DURATION = Pattern.compile("([0-9]{1,9})(ms|s|m|h|d)");
  private static final Map<String, TimeUnit> UNITS =
      Map.of(
          "ms",
          TimeUnit.MILLISECONDS,
          "s",
          TimeUnit.SECONDS,
          "m",
          TimeUnit.MINUTES,
          "h",
          TimeUnit.HOURS,
          "d",
          TimeUnit.DAYS);

  // The limits of Receive and Settle, checked here so that errors name the parameter.
  private static final int COUNT_MAX = 1_000;
  private static final String WAIT_MAX = "30s";
  private static final String DELAY_MAX = "7d";

  private final Exchange exchange;
  private final Rpcs rpcs;
  private final Request request;
  private final String topic;
  private final String group;

  private QueueRoutes(Exchange exchange, Rpcs rpcs, String topic, String group) {
    this.rpcs = rpcs;
    this.exchange = exchange;
    this.request = exchange.request();
    this.topic = topic;
    this.group = group;
  }

  static boolean covers(String path) {
    return PREFIX.matcher(path).lookingAt();
  }

  static void serve(Exchange exchange, Rpcs rpcs) {
    Matcher path = PATH.matcher(exchange.request().path());
    if (!path.matches()) {
      throw HttpFailure.unknownPath(
          exchange.request().path(),
          "below /v1/topics/TOPIC/queues/GROUP are /receive and /leases/LEASE/ACTION,"
              + " with the action accept, release, reject, renew, return or postpone");
    }
    exchange.requireMethod("POST");
    int bodyBytes = exchange.body().size();
    if (bodyBytes > 0) {
      throw HttpFailure.invalid(
          "body", bodyBytes + " bytes", "must be empty; put the parameters into the URL");
    }
    QueueRoutes route =
        new QueueRoutes(exchange, rpcs, path.group(1), Request.segment("group", path.group(2)));
    if (path.group(3) == null) {
      route.receive(rpcs.get(QueueServiceGrpc.getReceiveMethod().getFullMethodName()));
    } else {
      route.settle(
          rpcs.get(QueueServiceGrpc.getSettleMethod().getFullMethodName()),
          Request.segment("lease", path.group(3)),
          path.group(4));
    }
  }

  private void receive(Rpc rpc) {
    request.allowParameters(
        List.of(
            "count", "wait", "partition", "worker", "busy", RecordDecoding.PARAMETER, "message"));
    RecordDecoding decoding = new RecordDecoding(exchange, rpcs, topic);
    ReceiveRequest wanted =
        ReceiveRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setMaxRecords(
                (int) Request.number("count", request.text("count").orElse("1"), 1, COUNT_MAX))
            .setMaxWaitMs(durationMs("wait", WAIT_MAX).orElse(0L).intValue())
            .setWorker(request.text("worker").orElse(""))
            .setBusy(request.flag("busy", false))
            .addAllPartitions(RecordRoutes.partitions(request))
            .build();
    endLongPollWithReader(exchange, rpc, wanted.toByteString());
    HttpCall.unary(
        exchange,
        rpc,
        wanted.toByteString(),
        response -> send(JsonMessages.parse(ReceiveResponse.parser(), response), 0, decoding),
        exchange::fail);
  }

  /** Keeps a Receive that waits from taking jobs for a worker that has gone. */
  static void endLongPollWithReader(Exchange exchange, Rpc rpc, ByteString request) {
    if (!rpc.schema().getInputType().equals(ReceiveRequest.getDescriptor())) {
      return;
    }
    try {
      if (ReceiveRequest.parseFrom(request).getMaxWaitMs() > 0) {
        exchange.endWithReader();
      }
    } catch (InvalidProtocolBufferException e) {
      return; // The call refuses this request.
    }
  }

  /** Decoded records can be far larger than stored ones, so each Decode's part is sent alone. */
  private void send(ReceiveResponse received, int sentCount, RecordDecoding decoding) {
    List<LeasedRecord> unsent =
        received.getRecordsList().subList(sentCount, received.getRecordsCount());
    decoding.decode(
        unsent.stream().map(LeasedRecord::getRecord).toList(),
        decoded -> {
          StringBuilder lines = new StringBuilder();
          if (sentCount == 0) {
            received
                .getLossesList()
                .forEach(loss -> lines.append(RecordEncoder.describe(loss)).append('\n'));
          }
          for (int i = 0; i < decoded.size(); i++) {
            lines.append(describe(unsent.get(i), decoded.get(i))).append('\n');
          }
          ByteString part = ByteString.copyFromUtf8(lines.toString());
          if (decoded.size() < unsent.size()) {
            exchange.headers().set("content-type", StreamFormat.LINES.contentType());
            exchange.stream(
                part.toByteArray(), () -> send(received, sentCount + decoded.size(), decoding));
            return;
          }
          byte[] last = part.concat(StreamFormat.LINES.end(summary(received))).toByteArray();
          if (exchange.isAnswered()) {
            exchange.endStream(last);
          } else {
            exchange.respond(HttpResponseStatus.OK, StreamFormat.LINES.contentType(), last);
          }
        },
        failure -> giveBack(unsent, failure));
  }

  private String describe(LeasedRecord leased, DecodedRecord decoded) {
    var source =
        new RecordJson.Source(
            topic, leased.getPartition(), leased.getOffset(), leased.getAppendTimeMs(), "");
    return RecordWriter.plain()
        .begin(source, leased.getRecord(), 0, decoded)
        .add("lease", leased.getLease())
        .add("deliveryCount", leased.getDeliveryCount())
        .flag("lastDelivery", leased.getLastDelivery())
        .flag("isolated", leased.getIsolated())
        .endAsText();
  }

  /**
   * No worker has seen these records, so an outage of the registry must not use up their
   * deliveries. If this fails too, their leases expire.
   */
  private void giveBack(List<LeasedRecord> unsent, HttpFailure cause) {
    SettleRequest.Builder wanted = SettleRequest.newBuilder().setGroup(group).setTopic(topic);
    for (LeasedRecord leased : unsent) {
      wanted
          .addSettlementsBuilder()
          .setLease(leased.getLease())
          .setAction(SettleAction.SETTLE_ACTION_RETURN);
    }
    Runnable report =
        () -> {
          if (exchange.isAnswered()) {
            exchange.endStream(StreamFormat.LINES.failure(cause).toByteArray());
          } else {
            exchange.fail(cause);
          }
        };
    HttpCall.unary(
        exchange,
        rpcs.get(QueueServiceGrpc.getSettleMethod().getFullMethodName()),
        wanted.build().toByteString(),
        response -> report.run(),
        failure -> report.run());
  }

  private static JsonObject summary(ReceiveResponse received) {
    JsonObject json = new JsonObject();
    if (received.getRecordsCount() > 0) {
      json.addProperty("leaseMs", received.getLeaseMs());
    }
    if (received.getEmptyReason() != QueueEmptyReason.QUEUE_EMPTY_REASON_UNSPECIFIED) {
      json.addProperty(
          "emptyReason", received.getEmptyReason().name().replace("QUEUE_EMPTY_REASON_", ""));
    }
    if (!received.getAdvice().isEmpty()) {
      json.addProperty("advice", received.getAdvice());
    }
    return json;
  }

  private void settle(Rpc rpc, String lease, String action) {
    request.allowParameters(
        switch (action) {
          case "release" -> List.of("delay", "reason");
          case "reject" -> List.of("reason");
          case "postpone" -> List.of("delay");
          default -> List.of();
        });
    if (action.equals("postpone") && request.text("delay").isEmpty()) {
      throw HttpFailure.invalid("delay", "", "must be set, for example delay=5m");
    }
    Settlement.Builder settlement =
        Settlement.newBuilder()
            .setLease(lease)
            .setAction(SettleAction.valueOf("SETTLE_ACTION_" + action.toUpperCase(Locale.ROOT)))
            .setReason(request.text("reason").orElse(""));
    durationMs("delay", DELAY_MAX).ifPresent(settlement::setDelayMs);
    SettleRequest wanted =
        SettleRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .addSettlements(settlement)
            .build();
    HttpCall.unary(
        exchange,
        rpc,
        wanted.toByteString(),
        response -> onSettled(JsonMessages.parse(SettleResponse.parser(), response).getResults(0)),
        exchange::fail);
  }

  private void onSettled(SettleResult result) {
    if (result.hasFailure()) {
      exchange.fail(HttpFailure.of(Statuses.errorOf(result.getFailure())));
      return;
    }
    JsonObject json = new JsonObject();
    json.addProperty("outcome", result.getOutcome().name().replace("WRITE_OUTCOME_", ""));
    exchange.respondJson(HttpResponseStatus.OK, json.toString());
  }

  private Optional<Long> durationMs(String name, String max) {
    Optional<String> text = request.text(name);
    if (text.isPresent() && millis(text.get()) > millis(max)) {
      throw HttpFailure.invalid(
          name, text.get(), "must be a duration such as 500ms or 20s, and at most " + max);
    }
    return text.map(QueueRoutes::millis);
  }

  /** A text that is no duration exceeds every limit. */
  private static long millis(String text) {
    Matcher parts = DURATION.matcher(text.equals("0") ? "0s" : text);
    return parts.matches()
        ? Objects.requireNonNull(UNITS.get(parts.group(2))).toMillis(Long.parseLong(parts.group(1)))
        : Long.MAX_VALUE;
  }
}
