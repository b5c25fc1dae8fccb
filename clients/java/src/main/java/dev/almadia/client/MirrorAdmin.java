// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.CreateMirrorResponse;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.ListMirrorsRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.PromoteTopicsResponse;
import dev.almadia.v1.UpdateMirrorRequest;
import dev.almadia.v1.UpdateMirrorResponse;
import dev.almadia.v1.VerifyMirrorRequest;
import dev.almadia.v1.VerifyMirrorResponse;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;

/**
 * Manages mirrors; see {@link AlmadiaClient#mirrors}. Thread-safe. Each request blocks for at most
 * the client's timeout, and throws {@link AlmadiaException} on failure.
 */
public final class MirrorAdmin {
  private static final Duration PROMOTION_DEFAULT = Duration.ofMinutes(1);

  private final UnaryCalls calls;
  private final Duration timeout;

  MirrorAdmin(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /** Creates a mirror, and returns when its topics exist. */
  public CreateMirrorResponse create(CreateMirrorRequest request) {
    return request.getValidateOnly()
        ? read(MirrorServiceGrpc.getCreateMirrorMethod(), request)
        : calls.write(MirrorServiceGrpc.getCreateMirrorMethod(), request, timeout);
  }

  /** Changes the fields that the request sets. */
  public UpdateMirrorResponse update(UpdateMirrorRequest request) {
    return calls.writeOnce(MirrorServiceGrpc.getUpdateMirrorMethod(), request, timeout, timeout);
  }

  /** Deletes a mirror. Its promoted topics stay. */
  public void delete(DeleteMirrorRequest request) {
    var unused = calls.write(MirrorServiceGrpc.getDeleteMirrorMethod(), request, timeout);
  }

  /** All mirrors, by name. */
  public List<Mirror> list() {
    return read(MirrorServiceGrpc.getListMirrorsMethod(), ListMirrorsRequest.getDefaultInstance())
        .getMirrorsList();
  }

  /** The state and the lag of a mirror's topics. */
  public DescribeMirrorResponse describe(DescribeMirrorRequest request) {
    return read(MirrorServiceGrpc.getDescribeMirrorMethod(), request);
  }

  /**
   * Compares a whole partition with the source, up to its first difference. The timeout applies to
   * each page.
   */
  public VerifyMirrorResponse verify(String mirror, String topic, int partition) {
    var request =
        VerifyMirrorRequest.newBuilder().setMirror(mirror).setTopic(topic).setPartition(partition);
    VerifyMirrorResponse.Builder sum =
        read(MirrorServiceGrpc.getVerifyMirrorMethod(), request.build()).toBuilder();
    while (sum.getDifference().isEmpty() && sum.getNextOffset() < sum.getEndOffset()) {
      VerifyMirrorResponse page =
          read(
              MirrorServiceGrpc.getVerifyMirrorMethod(),
              request.setFromOffset(sum.getNextOffset()).build());
      sum.setNextOffset(page.getNextOffset())
          .setEndOffset(Math.min(sum.getEndOffset(), page.getEndOffset()))
          .setDifference(page.getDifference())
          .setRecords(sum.getRecords() + page.getRecords())
          .setUndecidedRecords(sum.getUndecidedRecords() + page.getUndecidedRecords());
    }
    return sum.build();
  }

  /** Makes topics writable. The request's wait comes on top of the timeout. */
  public PromoteTopicsResponse promote(PromoteTopicsRequest request) {
    Duration wait =
        request.getWaitMs() > 0 ? Duration.ofMillis(request.getWaitMs()) : PROMOTION_DEFAULT;
    Duration limit = request.getForce() ? timeout : timeout.plus(wait);
    return calls.writeOnce(MirrorServiceGrpc.getPromoteTopicsMethod(), request, limit, limit);
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, timeout);
  }
}
