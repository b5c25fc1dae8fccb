// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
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
import org.jspecify.annotations.Nullable;

/** Finds out whether a source is Almadia, and calls its gRPC methods. Any thread. */
final class AlmadiaCalls {
  /** Kafka's own cluster ids are in base64. */
  private static final Pattern CLUSTER_ID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  /** Below this feature level, a source hides some of what a mirror must copy. */
  private static final int SOURCE_LEVEL_MIN = 5;

  private final SourceCalls calls;

  // The client's thread sets it. It stays null while the source is too old.
  private volatile @Nullable Kind known;

  AlmadiaCalls(SourceCalls calls) {
    this.calls = calls;
  }

  /** Fails if the source is an Almadia cluster that is too old. */
  CompletableFuture<Kind> kind() {
    Kind kind = known;
    if (kind != null) {
      return CompletableFuture.completedFuture(kind);
    }
    return SourceCalls.guarded(
        calls
            .metadata(List.of())
            .thenCompose(metadata ->
                CLUSTER_ID.matcher(metadata.clusterId()).matches()
                    ? calls
                        .callAny(new ApiVersionsRequest.Builder(), ApiVersionsResponse.class)
                        .thenApply(versions -> kindOf(versions.data()))
                    : CompletableFuture.completedFuture(Kind.KAFKA))
            .thenApply(found -> known = found));
  }

  /**
   * Every Kafka moves replicas between disks, and Almadia hides that API from this client. Almadia
   * announces its feature level as the epoch.
   */
  static Kind kindOf(ApiVersionsResponseData versions) {
    requireAnswer(versions.errorCode());
    if (versions.apiKeys().find(ApiKeys.ALTER_REPLICA_LOG_DIRS.id) != null) {
      return Kind.KAFKA;
    }
    if (versions.finalizedFeaturesEpoch() < SOURCE_LEVEL_MIN) {
      throw SourceClient.refused(
          "the source is an Almadia cluster below feature level "
              + SOURCE_LEVEL_MIN
              + "; upgrade it to "
              + FeatureLevels.firstVersionOf(SOURCE_LEVEL_MIN)
              + " or later, and run 'almadia cluster upgrade finish' there");
    }
    return Kind.ALMADIA;
  }

  <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    var carrier = new DescribeClusterRequest.Builder(CarriedCalls.requestOf(method, request));
    return SourceCalls.guarded(
        calls
            .callAny(carrier, DescribeClusterResponse.class)
            .thenApply(response -> {
              requireAnswer(response.data().errorCode());
              return CarriedCalls.answerOf(method, response.data())
                  .orElseThrow(() -> SourceClient.refused("the source is not Almadia"));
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
