// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import com.google.common.base.Throwables;
import com.google.common.collect.MapMaker;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ExpectedFailure;
import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.ErrorReason;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOError;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a broker does with an exception that no code handles. Any thread.
 *
 * <ul>
 *   <li>An {@link InvariantViolation} is fatal, wherever it was thrown. So is the {@link IOError}
 *       of a failed sync.
 *   <li>An {@linkplain #isExpected expected} failure is no defect.
 *   <li>Anything else is an incident. It is logged and counted, and the broker goes on. Every check
 *       of the project fails on it.
 * </ul>
 *
 * <p>Each broker has one instance. It is the uncaught-exception handler of the broker's threads, so
 * {@link #current} finds the right one also where several brokers share a process. A broker creates
 * its parts within {@link #attach}, and they pass the handler on to their {@link #threads}.
 */
public final class Defects implements Thread.UncaughtExceptionHandler {
  private static final Logger LOG = LoggerFactory.getLogger(Defects.class);
  private static final int INCIDENTS_KEPT_MAX = 100;

  /** The Kafka port refuses with these exceptions. This module does not have their library. */
  private static final String KAFKA_ERRORS = "org.apache.kafka.common.errors";

  /** Serves the threads of no broker. It has nothing to stop, so it logs fatal errors too. */
  private static final Defects OUTSIDE =
      new Defects((where, cause) -> Defects.OUTSIDE.add(where, cause));

  /**
   * A defect that the broker has survived.
   *
   * @param id the same for all exceptions of one class from one place
   */
  public record Incident(String id, String where, Throwable cause) {}

  /** Gives a thread its earlier handler back. */
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  private final BiConsumer<String, Throwable> onFatal;
  private final Consumer<Incident> onIncident;
  private final DefectLog log = new DefectLog(LOG, System::nanoTime);
  private final AtomicLong count = new AtomicLong();
  private final Map<String, Incident> kept = new LinkedHashMap<>();

  /** The id of each exception that was reported. One exception often fails several futures. */
  private final Map<Throwable, String> reported = new MapMaker().weakKeys().makeMap();

  // Set once by the thread that ends the broker.
  private volatile boolean isStopping;

  /** Calls {@code onFatal} with the place and the cause of each fatal error. */
  public Defects(BiConsumer<String, Throwable> onFatal) {
    this(onFatal, incident -> {});
  }

  /** Also tells a listener of each incident, on the thread that has met it. */
  public Defects(BiConsumer<String, Throwable> onFatal, Consumer<Incident> onIncident) {
    this.onFatal = onFatal;
    this.onIncident = onIncident;
  }

  /** The handler of this thread's broker. On any other thread, it is one that only logs. */
  public static Defects current() {
    return Thread.currentThread().getUncaughtExceptionHandler() instanceof Defects own
        ? own
        : OUTSIDE;
  }

  /** Becomes the calling thread's handler, until the result is closed. */
  public Scope attach() {
    Thread thread = Thread.currentThread();
    Thread.UncaughtExceptionHandler before = thread.getUncaughtExceptionHandler();
    thread.setUncaughtExceptionHandler(this);
    return () -> thread.setUncaughtExceptionHandler(before);
  }

  /** Runs a task here and now, as on one of the broker's threads. It catches nothing. */
  public void run(Runnable task) {
    Scope scope = attach();
    try (scope) {
      task.run();
    }
  }

  /** Makes the factory's threads with this handler. */
  public ThreadFactory threads(ThreadFactory factory) {
    return task -> {
      Thread thread = factory.newThread(task);
      thread.setUncaughtExceptionHandler(this);
      return thread;
    };
  }

  /** Runs a task of an executor, and {@linkplain #reportUncaught reports} what it throws. */
  public static void runTask(String where, Runnable task) {
    try {
      task.run();
    } catch (Throwable thrown) {
      current().reportUncaught(where, thrown);
    }
  }

  /** Wraps a callback for a library that would only log what it throws, such as Netty. */
  public static Runnable guarded(String where, Runnable callback) {
    return () -> {
      try {
        callback.run();
      } catch (Throwable thrown) {
        current().reportLost(where, thrown);
      }
    };
  }

  /** Runs a step with a future's outcome, and reports a defect in either of them. */
  public static <T> void whenDone(
      String where, CompletableFuture<T> future, BiConsumer<? super T, @Nullable Throwable> step) {
    var _ =
        future.handle((answer, failure) -> {
          if (failure != null) {
            current().report(where, failure);
          }
          try {
            step.accept(answer, failure);
          } catch (Throwable thrown) {
            current().reportLost(where, thrown);
          }
          return null;
        });
  }

  /** The broker is ending its executors. They reject tasks from now on, and interrupt others. */
  public void beginStop() {
    isStopping = true;
  }

  /** Whether correct code can fail so, because of a caller, a peer, a disk or the object store. */
  public static boolean isExpected(Throwable thrown) {
    Throwable cause = causeOf(thrown);
    return cause instanceof ExpectedFailure
        || cause instanceof StatusRuntimeException
        || cause instanceof StatusException
        || cause instanceof CancellationException
        || isOfStore(cause)
        || cause.getClass().getPackageName().equals(KAFKA_ERRORS);
  }

  private static boolean isOfStore(Throwable cause) {
    return cause instanceof StoreException
        || cause instanceof ObjectStoreException
        || cause instanceof NewerVersionException;
  }

  /**
   * Reports the failure of a future or a step, unless it is expected.
   *
   * @param where a constant phrase, such as "the controller's turn"
   * @param thrown null if nothing has failed
   */
  public void report(String where, @Nullable Throwable thrown) {
    if (thrown != null && isDefect(causeOf(thrown))) {
      String _ = raise(where, causeOf(thrown));
    }
  }

  /**
   * Reports what a callback has thrown. The rest of the callback was skipped, and nobody receives
   * the exception. So a refusal is a defect here, and other expected failures are logged.
   */
  public void reportLost(String where, Throwable thrown) {
    Throwable cause = causeOf(thrown);
    String _ = cause instanceof ExpectedFailure ? raise(where, cause) : explain(where, cause);
  }

  /**
   * Reports what a task of an executor has thrown. Any Error, such as exhausted direct memory, is
   * fatal here. An exception is {@linkplain #reportLost lost}, unless a stop has cut the task off.
   */
  public void reportUncaught(String where, Throwable thrown) {
    if (thrown instanceof Error || isFatal(causeOf(thrown))) {
      onFatal.accept(where, causeOf(thrown));
    } else if (!isStopping) {
      reportLost(where, thrown);
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable thrown) {
    reportUncaught(thread.getName(), thrown);
  }

  /** Reports a failure that has no reason of the API, and returns the error for the caller. */
  public BrokerError internalError(String where, Throwable thrown) {
    String id = explain(where, causeOf(thrown));
    return BrokerError.of(
        ErrorReason.ERROR_REASON_INTERNAL,
        "Internal error; the broker's log has it under incident " + id,
        "incident",
        id);
  }

  /** The number of incidents, including those that were not logged. */
  public long count() {
    return count.get();
  }

  /** The first incident of each id, up to a bound. */
  public synchronized List<Incident> incidents() {
    return List.copyOf(kept.values());
  }

  private static boolean isFatal(Throwable cause) {
    return cause instanceof InvariantViolation || cause instanceof IOError;
  }

  private boolean isDefect(Throwable cause) {
    return !isExpected(cause) && !isRejectedByStop(cause);
  }

  private boolean isRejectedByStop(Throwable cause) {
    return isStopping && cause instanceof RejectedExecutionException;
  }

  /** Logs a failure even if it is expected, and returns its id. */
  private String explain(String where, Throwable cause) {
    if (isDefect(cause)) {
      return raise(where, cause);
    }
    String id = idOf(where, cause);
    if (!isRejectedByStop(cause)) {
      log.failure(id, where, cause);
    }
    return id;
  }

  private String raise(String where, Throwable cause) {
    String id = idOf(where, cause);
    // Compiled code throws one shared instance without a stack trace, and each throw must count.
    String earlier = cause.getStackTrace().length == 0 ? null : reported.putIfAbsent(cause, id);
    if (earlier != null) {
      return earlier;
    }
    if (isFatal(cause)) {
      onFatal.accept(where, cause);
    } else {
      add(where, cause);
    }
    return id;
  }

  private void add(String where, Throwable cause) {
    Incident incident = new Incident(idOf(where, cause), where, cause);
    keep(incident);
    count.incrementAndGet();
    log.incident(incident.id(), where, cause);
    onIncident.accept(incident);
  }

  private synchronized void keep(Incident incident) {
    if (kept.size() < INCIDENTS_KEPT_MAX) {
      kept.putIfAbsent(incident.id(), incident);
    }
  }

  /** The place is the first line of our own code, because libraries throw for many callers. */
  private static String idOf(String where, Throwable cause) {
    String place =
        Arrays.stream(cause.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("dev.almadia."))
            .map(frame -> frame.getClassName() + ":" + frame.getLineNumber())
            .findFirst()
            .orElse("");
    return HexFormat.of().toHexDigits((where + cause.getClass().getName() + place).hashCode());
  }

  /**
   * Looks inside a future's exception. A fatal error is found inside any, such as a gRPC status.
   */
  private static Throwable causeOf(Throwable thrown) {
    if (thrown.getCause() == null) {
      return thrown;
    }
    List<Throwable> chain = Throwables.getCausalChain(thrown);
    return chain.stream()
        .filter(Defects::isFatal)
        .findFirst()
        .or(() -> chain.stream().dropWhile(Defects::isOfFuture).findFirst())
        .orElse(thrown);
  }

  private static boolean isOfFuture(Throwable thrown) {
    return thrown instanceof CompletionException || thrown instanceof ExecutionException;
  }
}
