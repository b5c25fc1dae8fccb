// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Plans of unsafe recovery that are longer than one message. */
class RecoveryPagesTest {
  private static final int BYTES_MAX = 3_670_016;
  private static final UnsafeRecoverResponse PLAN = plan("lose-2-3-abc");

  private static UnsafeRecoverResponse plan(String confirm) {
    UnsafeRecoverResponse.Builder plan = UnsafeRecoverResponse.newBuilder().setConfirm(confirm);
    for (int i = 0; i < 30_000; i++) {
      String loss = i == 20_000 ? "not forced: silent" : "what brokers [2, 3] have ".repeat(7);
      plan.addPartitions(RecoverPlan.newBuilder().setTopic("orders").setPartition(i).setLoss(loss));
    }
    return plan.build();
  }

  private static UnsafeRecoverRequest.Builder planRequest(int pageSize) {
    return UnsafeRecoverRequest.newBuilder().setValidateOnly(true).setPageSize(pageSize);
  }

  @Test
  void allPagesTogetherAreThePlanAndEachFitsIntoAMessage() {
    List<RecoverPlan> found = new ArrayList<>();
    UnsafeRecoverRequest.Builder request = planRequest(10_000);
    int pages = 0;
    do {
      UnsafeRecoverResponse page = RecoveryPages.ofPlan(request.build(), PLAN, BYTES_MAX);
      assertThat(page.getSerializedSize()).isLessThanOrEqualTo(BYTES_MAX);
      assertThat(page.getConfirm()).isEqualTo(PLAN.getConfirm());
      found.addAll(page.getPartitionsList());
      request.setPageToken(page.getNextPageToken());
      pages++;
    } while (!request.getPageToken().isEmpty());
    assertThat(found).isEqualTo(PLAN.getPartitionsList());
    assertThat(pages).isEqualTo(3);
    assertThat(RecoveryPages.ofPlan(planRequest(0).build(), PLAN, BYTES_MAX)).isEqualTo(PLAN);
  }

  @Test
  void pagesOfTwoPlansDoNotMakeOne() {
    String token = RecoveryPages.ofPlan(planRequest(5).build(), PLAN, BYTES_MAX).getNextPageToken();
    BrokerException refused =
        catchThrowableOfType(
            BrokerException.class,
            () ->
                RecoveryPages.ofPlan(
                    planRequest(5).setPageToken(token).build(), plan("lose-2-3-def"), BYTES_MAX));
    assertThat(refused.error().reason()).isEqualTo(ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED);
  }

  @Test
  void whatCouldNotBeForcedIsToldFirst() {
    UnsafeRecoverRequest order = UnsafeRecoverRequest.newBuilder().setPageSize(2).build();
    assertThat(RecoveryPages.ofResult(order, PLAN, BYTES_MAX).getPartitionsList())
        .extracting(RecoverPlan::getPartition)
        .containsExactly(20_000, 0);
    UnsafeRecoverRequest whole = UnsafeRecoverRequest.getDefaultInstance();
    assertThat(RecoveryPages.ofResult(whole, PLAN, BYTES_MAX)).isEqualTo(PLAN);
  }

  @Test
  void anOrderIsNotCarriedOutForTheSakeOfAPage() {
    UnsafeRecoverRequest order = UnsafeRecoverRequest.newBuilder().setPageToken("x/1").build();
    assertThat(catchThrowableOfType(BrokerException.class, () -> RecoveryPages.check(order)))
        .isNotNull();
  }
}
