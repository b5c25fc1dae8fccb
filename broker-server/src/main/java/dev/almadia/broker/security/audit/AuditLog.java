// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.audit;

import com.google.gson.JsonObject;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RefusedCalls;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a JSON line for each change and each refusal, and reports the refusals of the last hour.
 * Any thread.
 *
 * <p>Strangers can cause refusals, so their cost is bounded. The first of equal refusals is written
 * at once, and the others as one line with a count at the end of a 10 s window. Refusals beyond the
 * limits are only counted.
 */
public final class AuditLog {
  static final int WINDOW_MS = 10_000;
  static final int WINDOW_KINDS_MAX = 200;
  static final int REPORT_KINDS_MAX = 1_000;

  /** One address cannot fill a window and so hide the refusals of others. */
  static final int ADDRESS_KINDS_MAX = 50;

  private static final int CHANGE_CHARS_MAX = 4_096;
  private static final long REPORT_MS = TimeUnit.HOURS.toMillis(1);
  private static final Logger LOG = LoggerFactory.getLogger("dev.almadia.audit");

  /**
   * An audited call.
   *
   * @param principal empty without valid credentials
   * @param address the caller's host address
   * @param method the RPC, HTTP path or other request
   */
  public record Call(String principal, String address, String method) {
    /** Leaves out the port, so that a caller's connections count together. */
    public static Call of(Caller caller, @Nullable SocketAddress address, String method) {
      // The caller of a forwarded call has the client's address.
      return new Call(
          caller.principal(), caller.host().isEmpty() ? hostOf(address) : caller.host(), method);
    }
  }

  /** Equal refusals; {@code calls} has neither count nor time. */
  private record Kind(RefusedCalls calls, String cause, String verdict) {}

  private final SecurityRuntime runtime;
  private final Consumer<String> lines;

  // All below: under this object's lock.
  /** The unwritten refusals of each kind in this window. */
  private final Map<Kind, Long> repeats = new LinkedHashMap<>();

  private final Map<String, Integer> kindsByAddress = new HashMap<>();
  private long unlisted;

  /** Least recently refused first. */
  private final Map<RefusedCalls, RefusedCalls> recent = new LinkedHashMap<>();

  private long omitted;
  private long lastOmittedMs;

  /** Writes to the logger dev.almadia.audit. */
  public AuditLog(SecurityRuntime runtime) {
    this(runtime, LOG::info);
  }

  public AuditLog(SecurityRuntime runtime, Consumer<String> lines) {
    this.runtime = runtime;
    this.lines = lines;
  }

  /** The host of an IP socket address; otherwise empty. */
  public static String hostOf(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress inet && inet.getAddress() != null
        ? inet.getAddress().getHostAddress()
        : "";
  }

  /**
   * Records an allowed call that changes the cluster.
   *
   * @param resource the names that it changes; no records and no credentials
   * @param result OK, or the reason of its failure
   */
  public void change(Call call, String resource, String result) {
    Metric.AUDIT_CHANGES.counter(runtime.meters()).increment();
    JsonObject line = line("allowed", describe(call).build());
    line.addProperty(
        "resource",
        resource.length() > CHANGE_CHARS_MAX
            ? resource.substring(0, CHANGE_CHARS_MAX) + "..."
            : resource);
    line.addProperty("result", result);
    lines.accept(line.toString());
  }

  /**
   * Records a refusal.
   *
   * @param error its metadata may name permission, resource and cause
   * @param isEnforced false if the call is served anyway, in observe mode
   */
  public void refusal(Call call, BrokerError error, boolean isEnforced) {
    addToReport(log(call, error, isEnforced));
  }

  /** Records a refusal that does not belong in the report. */
  public void refusalInEveryMode(Call call, BrokerError error) {
    RefusedCalls _ = log(call, error, true);
  }

  private RefusedCalls log(Call call, BrokerError error, boolean isEnforced) {
    Map<String, String> details = error.metadata();
    // Expired credentials make no caller, but their error names the principal.
    RefusedCalls calls =
        describe(call)
            .setPrincipal(
                call.principal().isEmpty()
                    ? details.getOrDefault("principal", "")
                    : call.principal())
            .setReason(Failures.nameOf(error))
            .setPermission(permissionOf(details.getOrDefault("permission", "")))
            .setResource(SafeText.of(details.getOrDefault("resource", "")))
            .build();
    Kind kind =
        new Kind(calls, details.getOrDefault("cause", ""), isEnforced ? "refused" : "would_refuse");
    Metric.AUDIT_REFUSALS.counter(runtime.meters(), calls.getReason(), kind.verdict()).increment();
    if (addToWindow(kind)) {
      write(kind, 1);
    }
    return calls;
  }

  /**
   * This broker's refusals, newest first. A count starts again after an hour without an equal
   * refusal.
   */
  public synchronized GetSecurityReportResponse report() {
    expire();
    List<RefusedCalls> calls = new ArrayList<>(recent.values());
    Collections.reverse(calls);
    return GetSecurityReportResponse.newBuilder()
        .addAllCalls(calls)
        .setOmittedCalls(omitted)
        .build();
  }

  /** Ends the window and writes its counts. */
  public void flush() {
    Map<Kind, Long> ended;
    long others;
    synchronized (this) {
      ended = new LinkedHashMap<>(repeats);
      others = unlisted;
      repeats.clear();
      kindsByAddress.clear();
      unlisted = 0;
    }
    ended.forEach(this::write);
    write(new Kind(RefusedCalls.getDefaultInstance(), "", "omitted"), others);
  }

  /** Returns whether the refusal is the first of its kind and must be written now. */
  private synchronized boolean addToWindow(Kind kind) {
    if (repeats.isEmpty()) {
      var _ = runtime.schedule(this::flush, WINDOW_MS);
    }
    if (repeats.computeIfPresent(kind, (same, count) -> count + 1) != null) {
      return false;
    }
    if (repeats.size() == WINDOW_KINDS_MAX
        || kindsByAddress.merge(kind.calls().getAddress(), 1, Integer::sum) > ADDRESS_KINDS_MAX) {
      unlisted++;
      return false;
    }
    repeats.put(kind, 0L);
    return true;
  }

  private synchronized void addToReport(RefusedCalls calls) {
    expire();
    long count = Objects.requireNonNullElse(recent.remove(calls), calls).getCount() + 1;
    recent.put(calls, calls.toBuilder().setCount(count).setLastTimeMs(runtime.nowMs()).build());
    if (recent.size() > REPORT_KINDS_MAX) {
      Iterator<RefusedCalls> oldest = recent.values().iterator();
      RefusedCalls dropped = oldest.next();
      oldest.remove();
      omitted += dropped.getCount();
      lastOmittedMs = dropped.getLastTimeMs();
    }
  }

  private void expire() {
    long sinceMs = runtime.nowMs() - REPORT_MS;
    Iterator<RefusedCalls> oldest = recent.values().iterator();
    while (oldest.hasNext() && oldest.next().getLastTimeMs() <= sinceMs) {
      oldest.remove();
    }
    if (lastOmittedMs <= sinceMs) {
      omitted = 0;
    }
  }

  private void write(Kind kind, long count) {
    if (count == 0) {
      return;
    }
    RefusedCalls calls = kind.calls();
    JsonObject line = line(kind.verdict(), calls);
    line.addProperty("resource", calls.getResource());
    line.addProperty("result", calls.getReason());
    if (calls.getPermission() != Permission.PERMISSION_UNSPECIFIED) {
      line.addProperty("permission", calls.getPermission().name().replace("PERMISSION_", ""));
    }
    if (!kind.cause().isEmpty()) {
      line.addProperty("cause", kind.cause());
    }
    line.addProperty("count", count);
    lines.accept(line.toString());
  }

  private JsonObject line(String verdict, RefusedCalls call) {
    JsonObject line = new JsonObject();
    line.addProperty("time", Instant.ofEpochMilli(runtime.nowMs()).toString());
    line.addProperty("verdict", verdict);
    line.addProperty("principal", call.getPrincipal());
    line.addProperty("address", call.getAddress());
    line.addProperty("method", call.getMethod());
    return line;
  }

  private static RefusedCalls.Builder describe(Call call) {
    return RefusedCalls.newBuilder()
        .setPrincipal(call.principal())
        .setAddress(call.address())
        .setMethod(SafeText.of(call.method()));
  }

  private static Permission permissionOf(String name) {
    var value = Permission.getDescriptor().findValueByName("PERMISSION_" + name);
    return value == null ? Permission.PERMISSION_UNSPECIFIED : Permission.valueOf(value);
  }
}
