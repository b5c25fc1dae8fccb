// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.TopicPartition;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts and closes the parts of a {@link GroupConsumer}. The program, the client or the JVM's exit
 * closes them, and so does the garbage collector if the program drops a consumer that it polls.
 * Nothing here keeps such a consumer reachable. Thread-safe.
 */
final class ConsumerLifecycle implements OpenMembers.Member {
  /** How long a handler may work on its last record when the consumer is closed. */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(20);

  private static final Cleaner CLEANER =
      Cleaner.create(task -> new Thread(task, "almadia-dropped-consumers"));

  final GroupMembership membership;
  final CommitCalls commits;

  /** The options with callbacks that may outlive those of the program. */
  final ConsumerOptions options;

  final SafeTracer tracer;

  private final OpenMembers members;
  private final @Nullable HandlerThreads threads;

  /** The thread that closes the consumer; null until one does. */
  private final AtomicReference<@Nullable Thread> closer = new AtomicReference<>();

  private final CountDownLatch closed = new CountDownLatch(1);

  /** Keeps a consumer with a handler reachable, because it runs until it is closed. */
  @SuppressWarnings("UnusedVariable")
  private @Nullable GroupConsumer running;

  /** The threads are null for a consumer that the program polls. */
  ConsumerLifecycle(ConsumerContext context, @Nullable HandlerThreads threads) {
    this.options = withWeakCallbacks(context.options());
    this.tracer = context.tracer();
    this.members = context.members();
    this.membership = new GroupMembership(context, options);
    this.commits = new CommitCalls(membership, options);
    this.threads = threads;
  }

  /** A callback usually refers to its consumer, so only the consumer holds it strongly. */
  private ConsumerOptions withWeakCallbacks(ConsumerOptions given) {
    Consumer<TopicPartition> onAssign = given.onAssign();
    Consumer<TopicPartition> onRevoke = given.onRevoke();
    ConsumerOptions weak = onAssign == null ? given : given.withOnAssign(weakly(onAssign));
    if (onRevoke == null) {
      return weak;
    }
    Consumer<TopicPartition> callback = weakly(onRevoke);
    return weak.withOnRevoke(partition -> commits.runOnRevoke(() -> callback.accept(partition)));
  }

  private static Consumer<TopicPartition> weakly(Consumer<TopicPartition> callback) {
    WeakReference<Consumer<TopicPartition>> reference = new WeakReference<>(callback);
    return partition -> {
      Consumer<TopicPartition> present = reference.get();
      if (present != null) {
        present.accept(partition);
      }
    };
  }

  void start(GroupConsumer consumer) {
    WeakReference<GroupConsumer> reference = new WeakReference<>(consumer);
    members.add(this);
    var unused =
        membership
            .ended()
            .whenComplete((done, why) -> {
              members.remove(this);
              options
                  .listener()
                  .closed(
                      Objects.requireNonNullElseGet(
                          reference.get(), () -> new GroupConsumer(this, options)));
            });
    membership.begin(consumer);
    if (threads == null) {
      var unusedToo = CLEANER.register(consumer, this::dropped);
    } else {
      running = consumer;
    }
  }

  /** A close can wait for a broker, so it gets a thread of its own. */
  private void dropped() {
    if (closer.get() == null && !membership.ended().isDone()) {
      membership.log().dropped();
      Thread thread = new Thread(() -> CallbackQueue.guarded(this::close), "almadia-close-dropped");
      thread.setDaemon(true);
      thread.start();
    }
  }

  boolean hasHandler() {
    return threads != null;
  }

  @Override
  public boolean closesAtExit() {
    return hasHandler();
  }

  @Override
  public void beginClose() {
    if (threads != null) {
      threads.beginClose(CLOSE_MAX);
    }
    membership.closing();
  }

  @Override
  public void close() {
    if (!closer.compareAndSet(null, Thread.currentThread())) {
      awaitCloser();
      return;
    }
    try {
      beginClose();
      if (threads != null) {
        threads.awaitEnd();
      }
      membership.close();
    } finally {
      closed.countDown();
    }
  }

  /** The closer waits for the handlers and runs callbacks, so those must not wait for it. */
  private void awaitCloser() {
    if (closer.get() == Thread.currentThread() || (threads != null && threads.isCurrent())) {
      return;
    }
    try {
      closed.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
