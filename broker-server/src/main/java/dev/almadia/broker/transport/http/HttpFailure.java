// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.ExpectedFailure;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ErrorReason;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Base64;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The failure of a request, with the HTTP status and the JSON form that Connect gives it. */
final class HttpFailure extends RuntimeException implements ExpectedFailure {
  private static final long serialVersionUID = 1L;

  private final com.google.rpc.Status rpc;
  private final int httpStatus;

  private HttpFailure(com.google.rpc.Status rpc, int httpStatus) {
    super(rpc.getMessage(), null, false, false);
    this.rpc = rpc;
    this.httpStatus = httpStatus;
  }

  static HttpFailure of(Status status, @Nullable Metadata trailers) {
    return new HttpFailure(
        StatusProto.fromStatusAndTrailers(status, trailers), httpStatus(status.getCode()));
  }

  static HttpFailure of(BrokerError error) {
    StatusRuntimeException status = Statuses.toException(error);
    return of(status.getStatus(), status.getTrailers());
  }

  /** An unexpected exception is logged, and the client gets only its incident id. */
  static HttpFailure of(Throwable thrown) {
    Throwable cause = Statuses.unwrap(thrown);
    if (cause instanceof BrokerException refused) {
      return of(refused.error());
    }
    return cause instanceof HttpFailure known
        ? known
        : of(Defects.current().internalError("HTTP", cause));
  }

  static HttpFailure invalid(String field, String value, String rule) {
    return of(Errors.invalid(field, value, rule));
  }

  static HttpFailure unsupported(String feature, String message) {
    return of(
        BrokerError.of(
            ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED,
            message,
            "feature",
            SafeText.of(feature)));
  }

  /** Connect reports an unknown path as unimplemented, with status 404. */
  static HttpFailure unknownPath(String path, String advice) {
    return unsupported(path, "This broker does not serve " + SafeText.of(path) + "; " + advice)
        .withStatus(HttpResponseStatus.NOT_FOUND);
  }

  /** For failures that HTTP has a more exact status for. */
  HttpFailure withStatus(HttpResponseStatus status) {
    return new HttpFailure(rpc, status.code());
  }

  HttpResponseStatus status() {
    return HttpResponseStatus.valueOf(httpStatus);
  }

  Status.Code code() {
    return Status.fromCodeValue(rpc.getCode()).getCode();
  }

  /** The broker's error; null if the failure has no reason, such as a missed deadline. */
  @Nullable BrokerError error() {
    return Statuses.errorOf(StatusProto.toStatusRuntimeException(rpc));
  }

  /** Whether the call failed, rather than the HTTP request around it. */
  boolean isOfCall() {
    return httpStatus == httpStatus(code());
  }

  /** Whether the same read may succeed later. */
  boolean isTransient() {
    return code() == Status.Code.UNAVAILABLE
        || code() == Status.Code.RESOURCE_EXHAUSTED
        || code() == Status.Code.DEADLINE_EXCEEDED;
  }

  /** The retry delay, rounded up. */
  OptionalLong retryAfterSeconds() {
    BrokerError error = error();
    return error == null || error.retryAfterMs() == 0
        ? OptionalLong.empty()
        : OptionalLong.of(TimeUnit.MILLISECONDS.toSeconds(error.retryAfterMs() - 1) + 1);
  }

  JsonObject toJson() {
    JsonObject json = new JsonObject();
    json.addProperty(
        "code",
        code() == Status.Code.CANCELLED ? "canceled" : code().name().toLowerCase(Locale.ROOT));
    json.addProperty("message", rpc.getMessage());
    JsonArray details = new JsonArray();
    BrokerError error = error();
    for (Any any : rpc.getDetailsList()) {
      JsonObject detail = new JsonObject();
      detail.addProperty("type", any.getTypeUrl().substring(any.getTypeUrl().lastIndexOf('/') + 1));
      detail.addProperty(
          "value",
          Base64.getEncoder().withoutPadding().encodeToString(any.getValue().toByteArray()));
      if (error != null && any.is(ErrorInfo.class)) {
        detail.add("debug", readable(error));
      }
      details.add(detail);
    }
    json.add("details", details);
    return json;
  }

  private static JsonObject readable(BrokerError error) {
    JsonObject metadata = new JsonObject();
    new TreeMap<>(error.metadata()).forEach(metadata::addProperty);
    JsonObject info = new JsonObject();
    info.addProperty("reason", Statuses.nameOf(error));
    info.addProperty("domain", Statuses.DOMAIN);
    info.add("metadata", metadata);
    return info;
  }

  /** The table "Error Codes" of the Connect protocol. */
  private static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case CANCELLED -> 499;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }
}
