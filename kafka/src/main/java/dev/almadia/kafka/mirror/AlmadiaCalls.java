// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.mirror.MirrorSource.Kind;
import dev.almadia.kafka.api.CarriedCalls;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;

/**
 * Finds out whether a source is Almadia, and calls its gRPC methods. The kind goes by the cluster's
 * feature level, so all brokers of a rolling upgrade give the same answer. Any thread.
 */
final class AlmadiaCalls {
  /** Kafka's own cluster ids are in base64. */
  private static final Pattern CLUSTER_ID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  /** The level of a source that is not Almadia. */
  private static final long NO_LEVEL = -1;

  private final SourceCalls calls;

  // Set by the client's thread. Only an old Almadia is asked again.
  private volatile long knownLevel;

  AlmadiaCalls(SourceCalls calls) {
    this.calls = calls;
  }

  CompletableFuture<Kind> kind() {
    return level().thenApply(AlmadiaCalls::kindOf);
  }

  private static Kind kindOf(long level) {
    if (level == NO_LEVEL) {
      return Kind.KAFKA;
    }
    return level < Feature.WHOLE_MIRRORS.level() ? Kind.OLD_ALMADIA : Kind.ALMADIA;
  }

  /** A feature level that the source has reached; negative unless it is Almadia. */
  CompletableFuture<Long> level() {
    if (kindOf(knownLevel) != Kind.OLD_ALMADIA) {
      return CompletableFuture.completedFuture(knownLevel);
    }
    return SourceCalls.guarded(
        calls
            .metadata(List.of())
            .thenCompose(metadata ->
                CLUSTER_ID.matcher(metadata.clusterId()).matches()
                    ? calls
                        .callAny(new ApiVersionsRequest.Builder(), ApiVersionsResponse.class)
                        .thenApply(versions -> levelOf(versions.data()))
                    : CompletableFuture.completedFuture(NO_LEVEL))
            .thenApply(found -> knownLevel = found));
  }

  /**
   * Every Kafka moves replicas between disks, and Almadia hides that API from this client. Almadia
   * announces its feature level as the epoch.
   */
  static long levelOf(ApiVersionsResponseData versions) {
    requireAnswer(versions.errorCode());
    return versions.apiKeys().find(ApiKeys.ALTER_REPLICA_LOG_DIRS.id) == null
        ? Math.max(0, versions.finalizedFeaturesEpoch())
        : NO_LEVEL;
  }

  <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    var carrier = new DescribeClusterRequest.Builder(CarriedCalls.requestOf(method, request));
    return SourceCalls.guarded(
        calls
            .callAny(carrier, DescribeClusterResponse.class)
            .thenApply(response -> {
              requireAnswer(response.data().errorCode());
              return CarriedCalls.answerOf(method, response.data())
                  .orElseThrow(
                      () -> SourceClient.refused("the source is not Almadia 0.5.0 or later"));
            }));
  }

  private static void requireAnswer(short errorCode) {
    if (errorCode != 0) {
      throw MirrorErrors.ofSource(
          MirrorCode.SOURCE_UNREACHABLE.note(
              "the source answers " + Errors.forCode(errorCode).name()));
    }
  }
}
