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

  private final SourceCalls calls;

  // Set by the client's thread. Only OLD_ALMADIA can become another kind.
  private volatile Kind known = Kind.OLD_ALMADIA;

  AlmadiaCalls(SourceCalls calls) {
    this.calls = calls;
  }

  CompletableFuture<Kind> kind() {
    if (known != Kind.OLD_ALMADIA) {
      return CompletableFuture.completedFuture(known);
    }
    return SourceCalls.guarded(
        calls
            .metadata(List.of())
            .thenCompose(
                metadata ->
                    CLUSTER_ID.matcher(metadata.clusterId()).matches()
                        ? calls
                            .callAny(new ApiVersionsRequest.Builder(), ApiVersionsResponse.class)
                            .thenApply(versions -> kindOf(versions.data()))
                        : CompletableFuture.completedFuture(Kind.KAFKA))
            .thenApply(found -> known = found));
  }

  /** Every Kafka moves replicas between disks. Almadia announces its feature level as the epoch. */
  static Kind kindOf(ApiVersionsResponseData versions) {
    requireAnswer(versions.errorCode());
    if (versions.apiKeys().find(ApiKeys.ALTER_REPLICA_LOG_DIRS.id) != null) {
      return Kind.KAFKA;
    }
    return versions.finalizedFeaturesEpoch() < Feature.WHOLE_MIRRORS.level()
        ? Kind.OLD_ALMADIA
        : Kind.ALMADIA;
  }

  <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    var carrier = new DescribeClusterRequest.Builder(CarriedCalls.requestOf(method, request));
    return SourceCalls.guarded(
        calls
            .callAny(carrier, DescribeClusterResponse.class)
            .thenApply(
                response -> {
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
