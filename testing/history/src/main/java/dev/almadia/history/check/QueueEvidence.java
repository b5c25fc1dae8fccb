// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Change;
import dev.almadia.history.QueueCall.DeadLetter;
import dev.almadia.history.QueueCall.Figures;
import dev.almadia.history.QueueCall.Output;
import dev.almadia.history.QueueCall.Receive;
import dev.almadia.history.QueueCall.Redrive;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.QueueCall.Settings;
import dev.almadia.history.QueueCall.Settle;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All operations on one queue in one partition. Filled by {@link Evidence}, then read-only. */
final class QueueEvidence {
  /** What happened to one record. */
  static final class Job {
    final Map<String, LeaseEvidence> leases = new LinkedHashMap<>();
    final List<DeadLetter> deadLetters = new ArrayList<>();

    /** Those that may have reopened it. */
    final List<QueueCall> redrives = new ArrayList<>();

    /** An operator's releases and rejects that may have taken effect. */
    final List<QueueCall> changes = new ArrayList<>();

    boolean mayBeRedriven(long fromNanos, long toNanos) {
      return firstNanos(redrives, fromNanos) <= toNanos;
    }

    boolean mayBeChanged(long fromNanos, long toNanos) {
      return firstNanos(changes, fromNanos) <= toNanos;
    }

    /** When the first call was sent that may have taken effect after a time. */
    private static long firstNanos(List<QueueCall> calls, long fromNanos) {
      return calls.stream()
          .filter(one -> !one.succeeded() || one.call().completedNanos() >= fromNanos)
          .mapToLong(one -> one.call().invokedNanos())
          .min()
          .orElse(Call.NEVER);
    }

    Stream<QueueCall> rejections() {
      return changes.stream().filter(one -> ((Change) one.content()).rejects());
    }

    long count(Predicate<LeaseEvidence> which) {
      return leases.values().stream().filter(which).count();
    }
  }

  record Report(Call call, Figures figures) {}

  final PartitionEvidence partition;
  final SortedMap<Long, Job> jobs = new TreeMap<>();
  final List<Report> reports = new ArrayList<>();

  /** Receives that got a lease which another one has. */
  final List<LeaseEvidence> repeated = new ArrayList<>();

  private final String name;
  private @Nullable Settings settings;

  QueueEvidence(String name, PartitionEvidence partition) {
    this.name = name;
    this.partition = partition;
  }

  void add(QueueCall operation) {
    QueueCall.Content content = operation.content();
    Call call = operation.call();
    if (content instanceof Settings given) {
      settings = given;
    } else if (content instanceof Receive receive) {
      receive.deliveries().forEach(delivery -> add(new LeaseEvidence(call, delivery)));
    } else if (content instanceof Settle settle) {
      lease(settle.offset(), settle.lease()).attempts.add(new LeaseEvidence.Attempt(call, settle));
    } else if (content instanceof Output output) {
      lease(output.offset(), output.lease()).outputs++;
    } else if (content instanceof DeadLetter letter) {
      job(letter.offset()).deadLetters.add(letter);
    } else if (content instanceof Redrive redrive && redrive.result() != Result.NOT_APPLIED) {
      job(redrive.offset()).redrives.add(operation);
    } else if (content instanceof Change change && change.result() != Result.NOT_APPLIED) {
      job(change.offset()).changes.add(operation);
    } else if (content instanceof Figures figures && operation.succeeded()) {
      reports.add(new Report(call, figures));
    }
  }

  private void add(LeaseEvidence lease) {
    partition.read(lease.delivery.record(), lease.call);
    if (job(lease.delivery.record().offset()).leases.putIfAbsent(lease.delivery.lease(), lease)
        != null) {
      repeated.add(lease);
    }
  }

  private Job job(long offset) {
    return jobs.computeIfAbsent(offset, _ -> new Job());
  }

  private LeaseEvidence lease(long offset, String lease) {
    return Objects.requireNonNull(
        job(offset).leases.get(lease), () -> this + " has no receive of the lease " + lease);
  }

  /** To be called once after everything was added. */
  void settle() {
    for (Job job : jobs.values()) {
      for (LeaseEvidence lease : job.leases.values()) {
        lease.settle(leaseNanos(), Job.firstNanos(job.changes, lease.call.invokedNanos()));
      }
    }
  }

  Settings settings() {
    return Objects.requireNonNull(settings, () -> this + " has no settings");
  }

  long leaseNanos() {
    return TimeUnit.MILLISECONDS.toNanos(settings().leaseMillis());
  }

  /** By offset. */
  Stream<LeaseEvidence> leases() {
    return jobs.values().stream().flatMap(job -> job.leases.values().stream());
  }

  @Override
  public String toString() {
    return "queue " + name + " on " + partition.id;
  }
}
