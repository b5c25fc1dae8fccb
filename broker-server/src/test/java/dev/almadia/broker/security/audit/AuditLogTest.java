// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.ManualTime;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RefusedCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AuditLogTest {
  private final ManualTime time = new ManualTime();
  private final List<String> lines = new ArrayList<>();
  private final AuditLog audit = new AuditLog(time.runtime, lines::add);

  @Test
  void aChangeIsOneLineWhateverItsNames() {
    audit.change(new AuditLog.Call("key:ci", "::1", "DeleteTopic"), "a\"\nb", "OK");
    assertThat(lines)
        .containsExactly(
            ("{'time':'2027-01-15T08:00:00Z','verdict':'allowed','principal':'key:ci',"
                    + "'address':'::1','method':'DeleteTopic','resource':'a\\'\\nb','result':'OK'}")
                .replace('\'', '"'));
  }

  @Test
  void equalRefusalsAreCountedPerWindowAndReportedForAnHour() {
    for (int i = 0; i < 5; i++) {
      refuse("a", "orders");
    }
    assertThat(counts()).containsExactly(1L);
    time.advance(AuditLog.WINDOW_MS);
    assertThat(counts()).containsExactly(1L, 4L);

    refuse("a", "payments");
    assertThat(audit.report().getCallsList())
        .extracting(RefusedCalls::getCount)
        .containsExactly(1L, 5L);
    assertThat(audit.report().getCalls(0).getPermission())
        .isEqualTo(Permission.PERMISSION_TOPIC_READ);
    time.advance(TimeUnit.HOURS.toMillis(1) - 1);
    assertThat(audit.report().getCallsList())
        .extracting(RefusedCalls::getResource)
        .containsExactly("payments");
    assertThat(
            Metric.AUDIT_REFUSALS
                .counter(time.runtime.meters(), "ACCESS_DENIED", "refused")
                .count())
        .isEqualTo(6);
  }

  @Test
  void aFloodIsBoundedAndFullyCounted() {
    for (int i = 0; i < 3_000; i++) {
      refuse("host" + i / 500, "topic" + i);
    }
    time.advance(AuditLog.WINDOW_MS);

    assertThat(lines).hasSize(AuditLog.WINDOW_KINDS_MAX + 1);
    assertThat(lines)
        .filteredOn(line -> line.contains("host0"))
        .hasSize(AuditLog.ADDRESS_KINDS_MAX);
    assertThat(counts().stream().mapToLong(count -> count).sum()).isEqualTo(3_000);
    assertThat(audit.report().getCallsCount()).isEqualTo(AuditLog.REPORT_KINDS_MAX);
    assertThat(audit.report().getOmittedCalls()).isEqualTo(3_000 - AuditLog.REPORT_KINDS_MAX);
    time.advance(TimeUnit.HOURS.toMillis(1));
    assertThat(audit.report().getSerializedSize()).isZero();
  }

  private void refuse(String address, String topic) {
    audit.refusal(
        new AuditLog.Call("key:ci", address, "Fetch"),
        BrokerError.of(
            ErrorReason.ERROR_REASON_ACCESS_DENIED,
            "no",
            "permission",
            "TOPIC_READ",
            "resource",
            topic),
        true);
  }

  private List<Long> counts() {
    return lines.stream()
        .map(line -> JsonParser.parseString(line).getAsJsonObject().get("count").getAsLong())
        .toList();
  }
}
