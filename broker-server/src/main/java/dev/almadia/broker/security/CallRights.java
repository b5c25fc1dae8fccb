// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import io.grpc.Context;
import java.util.function.Supplier;

/**
 * Tells whether a call that was allowed may still go on. Any thread; nothing blocks.
 *
 * <p>A port puts it into the call's context, and it stays in forks of that context. {@code
 * LeaderCall} asks before each try, so a wait for a leader, a quota or memory keeps no right alive.
 * A handler that waits, and then has its effect in another way, asks before that effect.
 */
@FunctionalInterface
public interface CallRights {
  /** The broker's own work has no rights to lose. */
  Context.Key<CallRights> KEY = Context.keyWithDefault("almadia-call-rights", Decision::ok);

  /** Replaces {@link #KEY} in a stream that reads. Only its join of a group asks. */
  Context.Key<CallRights> READER = Context.keyWithDefault("almadia-reader-rights", Decision::ok);

  /** A refusal is final, and it is audited once. */
  Decision<Ok> check();

  /** Checks the call to which this context belongs. */
  static Decision<Ok> check(Context call) {
    return KEY.get(call).check();
  }

  /** Starts a step that takes its rights from the current context. The call cannot cancel it. */
  static <T> T within(Context call, Supplier<T> step) {
    Context fork = call.fork();
    Context before = fork.attach();
    try {
      return step.get();
    } finally {
      fork.detach(before);
    }
  }
}
