// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ChildContextsTest {
  private static final Context.Key<String> KEY = Context.key("key");

  private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
  private final Context.CancellableContext stream =
      Context.ROOT.withDeadlineAfter(1, TimeUnit.DAYS, timers);
  private final Context parent = stream.withValue(KEY, "value");

  @AfterEach
  void stopTimers() {
    timers.shutdownNow();
  }

  @Test
  void closedChildrenLeaveNothingInTheirParent() throws Exception {
    for (int i = 0; i < 3; i++) {
      try (Context.CancellableContext child = ChildContexts.of(parent, timers)) {
        Context.CancellationListener listener = ended -> {};
        child.addListener(listener, Runnable::run);
        child.removeListener(listener);
      }
    }
    Method listenerCount = Context.class.getDeclaredMethod("listenerCount");
    listenerCount.setAccessible(true);
    assertThat(listenerCount.invoke(stream)).isEqualTo(0);
    assertThat(stream.isCancelled()).isFalse();
  }

  @Test
  void aChildHasTheValuesAndTheDeadlineOfItsParent() {
    try (Context.CancellableContext child = ChildContexts.of(parent, timers)) {
      assertThat(KEY.get(child)).isEqualTo("value");
      assertThat(child.getDeadline()).isSameAs(stream.getDeadline());
    }
  }

  @Test
  void earlierAndLaterChildrenEndWithTheCauseOfTheirParent() {
    var cause = new IllegalStateException();
    List<Throwable> heard = new ArrayList<>();
    Context.CancellationListener listener = ended -> heard.add(ended.cancellationCause());
    ChildContexts.of(parent, timers).addListener(listener, Runnable::run);
    stream.cancel(cause);
    ChildContexts.of(parent, timers).addListener(listener, Runnable::run);
    assertThat(heard).containsExactly(cause, cause);
  }
}
