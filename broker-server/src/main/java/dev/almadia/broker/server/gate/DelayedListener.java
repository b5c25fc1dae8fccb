// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.transport.grpc.Answers;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a call's events until its caller is authenticated. They are few, because no message is
 * requested before that. Any thread.
 */
final class DelayedListener<Q> extends ServerCall.Listener<Q> {
  private final SynchronizationContext events;
  private final List<Consumer<ServerCall.Listener<Q>>> held = new ArrayList<>();
  private ServerCall.@Nullable Listener<Q> target;

  DelayedListener(ServerCall<Q, ?> call) {
    events =
        new SynchronizationContext((thread, thrown) -> {
          Defects.current().report("a delayed call", thrown);
          target = new ServerCall.Listener<>() {};
          Answers.quietly(() -> call.close(Status.UNKNOWN.withCause(thrown), new Metadata()));
        });
  }

  /** Starts the handler and passes the held events on. */
  void start(Supplier<ServerCall.Listener<Q>> handler) {
    events.execute(() -> {
      ServerCall.Listener<Q> started = handler.get();
      target = started;
      held.forEach(event -> event.accept(started));
    });
  }

  private void pass(Consumer<ServerCall.Listener<Q>> event) {
    events.execute(() -> {
      if (target == null) {
        held.add(event);
      } else {
        event.accept(target);
      }
    });
  }

  @Override
  public void onMessage(Q message) {
    pass(listener -> listener.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    pass(ServerCall.Listener::onHalfClose);
  }

  @Override
  public void onReady() {
    pass(ServerCall.Listener::onReady);
  }

  @Override
  public void onCancel() {
    pass(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    pass(ServerCall.Listener::onComplete);
  }
}
