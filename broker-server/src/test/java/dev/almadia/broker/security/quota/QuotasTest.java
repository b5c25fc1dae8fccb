// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.quota;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.security.ManualTime;
import dev.almadia.v1.PrincipalQuota;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class QuotasTest {
  private final ManualTime time = new ManualTime();
  private final PrincipalQuota.Builder quota = PrincipalQuota.newBuilder().setPrincipal("*");
  private final Quotas quotas = new Quotas(principal -> quota.build(), time.runtime);
  private final Quotas.Connection connection = new Quotas.Connection();

  @Test
  void streamsShareARateEvenlyAndOtherPrincipalsDoNotWait() {
    quota.setOutBytesPerSecond(10_000);
    long[] sent = new long[10];
    List<Pace> paces = Stream.generate(() -> begin("a").out).limit(sent.length).toList();
    for (int i = 0; i < sent.length; i++) {
      sendForever(paces.get(i), sent, i);
    }
    for (int i = 0; i < 100; i++) {
      paces.get(1).charge(1); // a heartbeat
      time.advance(1_000);
    }

    // 100 s of the rate, 1 s of burst, and at most one message of each stream.
    assertThat(LongStream.of(sent).sum()).isBetween(1_000_000L, 1_060_000L);
    assertThat(LongStream.of(sent).min().orElseThrow()).isGreaterThanOrEqualTo(95_000);
    assertThat(begin("b").out.waitMs()).isZero();
  }

  private static void sendForever(Pace pace, long[] sent, int stream) {
    while (pace.mayProceed(() -> sendForever(pace, sent, stream))) {
      pace.charge(5_000);
      sent[stream] += 5_000;
    }
  }

  @Test
  void aDebtOutlastsItsCallButNotItsQuota() {
    quota.setInBytesPerSecond(1_000);
    try (Quotas.Usage first = begin("a")) {
      first.in.charge(61_000);
    }
    for (int i = 0; i < 5_000; i++) {
      begin("other" + i).close();
    }
    assertThat(quotas.accountCount()).isLessThanOrEqualTo(1_000);

    Quotas.Usage second = begin("a");
    assertThat(second.checkWait(second.in, 59_999).error().retryAfterMs()).isEqualTo(60_000);
    quota.setInBytesPerSecond(60_000);
    assertThat(second.in.waitMs()).isEqualTo(1_000);
    quota.clearInBytesPerSecond();
    assertThat(second.in.waitMs()).isZero();
  }

  @Test
  void aBodyThatIsSentAgainInPartsCountsOnce() {
    quota.setInBytesPerSecond(1_000);
    Pace body = begin("a").in;
    body.reserve(5_000);
    body.charge(1_000);
    long before = body.chargedAmount();
    body.charge(4_000);

    body.refundTo(before);
    body.charge(2_000);
    body.charge(2_000);

    assertThat(begin("a").in.waitMs()).isEqualTo(4_000);
  }

  @Test
  void aCancelledCallCostsNothingAndHurriesNobody() {
    quota.setRequestsPerSecond(1);
    Pace waiting = begin("a").requests;
    waiting.charge(3);
    try (Quotas.Usage cancelled = begin("a")) {
      cancelled.requests.reserve();
    }
    assertThat(List.of(waiting.waitMs(), begin("a").requests.waitMs())).containsOnly(2_000L);
  }

  @Test
  void callsAndConnectionsAreCountedUntilTheyClose() {
    quota.setMaxCalls(1).setMaxConnections(1);
    Quotas.Usage call = begin("a");
    assertThat(quotas.begin("a", connection).error().metadata())
        .containsEntry("quota", "max_calls");
    call.close();
    call.close();

    Quotas.Connection second = new Quotas.Connection();
    assertThat(quotas.begin("a", second).error().metadata())
        .containsEntry("quota", "max_connections");
    connection.close();
    begin("a").close();
    assertThat(quotas.begin("a", second).isRefused()).isFalse();
    assertThat(quotas.begin("a", second).isRefused()).isTrue();
  }

  private Quotas.Usage begin(String principal) {
    return quotas.begin(principal, connection).value();
  }
}
