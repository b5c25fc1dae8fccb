// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The open consumers and workers of one client, which end with the client or the JVM. Thread-safe;
 * under its lock it calls only {@link Member#closesAtExit}.
 */
final class OpenMembers {
  /** A consumer or a worker. It removes itself when it has ended, for whatever reason. */
  interface Member {
    /** Stops taking work, and starts the time limit of {@link #close}. It does not wait. */
    void beginClose();

    /** Finishes the work in hand, commits and leaves. Several threads may call it at once. */
    void close();

    /** Whether it keeps the JVM alive, and is closed when the JVM exits. It never changes. */
    boolean closesAtExit();
  }

  private final ExitHook hook;
  private final Set<Member> open = new LinkedHashSet<>();

  /** Number of open members that close at the exit. */
  private int keptAlive;

  private boolean hasKeeper;

  OpenMembers(ExitHook hook) {
    this.hook = hook;
  }

  synchronized void add(Member member) {
    if (!open.add(member) || !member.closesAtExit()) {
      return;
    }
    keptAlive++;
    hook.setNeeded(this, true);
    if (!hasKeeper) {
      hasKeeper = true;
      Thread keeper = new Thread(this::keepAlive, "almadia-keep-alive");
      keeper.setDaemon(false);
      keeper.start();
    }
  }

  /** Does nothing if the member was removed before. */
  synchronized void remove(Member member) {
    if (open.remove(member) && member.closesAtExit() && --keptAlive == 0) {
      hook.setNeeded(this, false);
      notifyAll();
    }
  }

  /** The handlers' own threads are daemons, so that one that is stuck cannot prevent the exit. */
  private synchronized void keepAlive() {
    try {
      while (keptAlive > 0) {
        wait();
      }
    } catch (InterruptedException e) {
      // A host, such as a build tool, wants the program's threads to end.
      Thread.currentThread().interrupt();
    }
    hasKeeper = false;
  }

  /** Closes all members, and returns their failures. */
  List<RuntimeException> close() {
    List<Member> members = snapshot();
    members.forEach(Member::beginClose);
    return members.stream().flatMap(member -> failureOfClose(member).stream()).toList();
  }

  /** Closes the members that close at the exit, and returns their failures. */
  List<RuntimeException> closeAtExit() {
    List<Member> members = snapshot().stream().filter(Member::closesAtExit).toList();
    // The close would wait in vain for that handler. Its exit counts as a crash.
    if (members.isEmpty() || ExitHook.isCalledByHandler()) {
      return List.of();
    }
    // Each may wait for its brokers, and the exit has little time.
    Executor ownThread = task -> new Thread(task, "almadia-exit-member").start();
    List<CompletableFuture<Optional<RuntimeException>>> closing =
        members.stream()
            .map(member -> CompletableFuture.supplyAsync(() -> failureOfClose(member), ownThread))
            .toList();
    return closing.stream().flatMap(closed -> closed.join().stream()).toList();
  }

  private static Optional<RuntimeException> failureOfClose(Member member) {
    try {
      member.close();
      return Optional.empty();
    } catch (RuntimeException e) {
      return Optional.of(e);
    }
  }

  private synchronized List<Member> snapshot() {
    return List.copyOf(open);
  }
}
