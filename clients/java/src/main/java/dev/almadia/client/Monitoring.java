// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetHistoryResponse;
import dev.almadia.v1.GetSettingsRequest;
import dev.almadia.v1.GetSettingsResponse;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;

/**
 * Reads a cluster's traffic, lag, history and settings; see {@link Admin#monitoring}. Thread-safe.
 * Each call throws {@link AlmadiaException} on failure.
 */
public final class Monitoring {
  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  private final UnaryCalls calls;
  private final Duration timeout;

  Monitoring(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /** Checks the cluster's health, with warnings and advisories. */
  public GetClusterHealthResponse allChecks() {
    return read(
        ClusterServiceGrpc.getGetClusterHealthMethod(),
        GetClusterHealthRequest.newBuilder().setAllChecks(true).build());
  }

  /** Lists the topics whose name contains the filter, with their sums. Merges all pages. */
  public ListTopicsResponse topics(String filter) {
    ListTopicsRequest.Builder request =
        ListTopicsRequest.newBuilder().setFilter(filter).setIncludeStats(true);
    ListTopicsResponse.Builder all = ListTopicsResponse.newBuilder();
    Pages.readAll(
            token ->
                read(TopicServiceGrpc.getListTopicsMethod(), request.setPageToken(token).build()),
            (ListTopicsResponse page) -> List.of(page),
            ListTopicsResponse::getNextPageToken)
        .forEach(all::mergeFrom);
    return all.clearNextPageToken().build();
  }

  /**
   * Lists the groups whose name contains the filter, with their last measured lag. Reads all pages.
   */
  public List<GroupSummary> groups(String filter) {
    return new GroupAdmin(calls, timeout).list(filter, true);
  }

  /** Returns the settings of a broker; 0 means the one that answers. */
  public GetSettingsResponse settings(int brokerId) {
    return read(
        ClusterServiceGrpc.getGetSettingsMethod(),
        GetSettingsRequest.newBuilder().setBrokerId(brokerId).build());
  }

  /** Returns the last three hours of the cluster, a broker, a topic or a group. */
  public GetHistoryResponse history(GetHistoryRequest request) {
    return read(ClusterServiceGrpc.getGetHistoryMethod(), request);
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, ATTEMPT);
  }
}
