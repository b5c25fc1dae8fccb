// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.WantedPlace;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves positions in partitions that this broker leads. It confirms all leaderships first, then
 * runs the look-ups that need the store on the read pool. Any thread; nothing blocks.
 */
public final class LocalOffsetLookup {
  private static final Logger LOG = LoggerFactory.getLogger(LocalOffsetLookup.class);

  /** Partitions per task: the pool gets few tasks, but enough for all its threads. */
  private static final int TASK_PLACES = 50;

  private final BrokerContext broker;
  private final LogReader reader;

  public LocalOffsetLookup(BrokerContext broker, LogReader reader) {
    this.broker = broker;
    this.reader = reader;
  }

  /** Returns one result per position, in order. The future never fails. */
  CompletableFuture<List<FoundPlace>> find(List<WantedPlace> wanted) {
    Search search = new Search(wanted);
    for (int place = 0; place < wanted.size(); place++) {
      broker.groups().read(wanted.get(place).getGroupId(), search.confirmationOf(place));
    }
    search.arrived();
    return search.answer;
  }

  /** A look-up that needs the store, with its leader's confirmed view. */
  private record Stored(int place, GroupView view) {}

  /** One call. */
  private final class Search {
    private final List<WantedPlace> wanted;
    private final AtomicReferenceArray<FoundPlace> found;

    /** Look-ups for the read pool. */
    private final Queue<Stored> stored = new ConcurrentLinkedQueue<>();

    /** Outstanding confirmations, plus one until all have been requested. */
    private final AtomicInteger missing;

    private final CompletableFuture<List<FoundPlace>> answer = new CompletableFuture<>();

    private Search(List<WantedPlace> wanted) {
      this.wanted = wanted;
      this.found = new AtomicReferenceArray<>(wanted.size());
      this.missing = new AtomicInteger(wanted.size() + 1);
    }

    private ReadCallback confirmationOf(int place) {
      return new ReadCallback() {
        @Override
        public void onReady(GroupView view) {
          WantedPlace asked = wanted.get(place);
          if (needsStore(asked, view)) {
            stored.add(new Stored(place, view));
          } else {
            found.set(place, at(view, Positions.resolve(asked.getPosition(), view, reader)));
          }
          arrived();
        }

        @Override
        public void onFailed(ProposalFailure failure) {
          failed(place, noLeader(place));
          arrived();
        }
      };
    }

    private boolean needsStore(WantedPlace asked, GroupView view) {
      return Positions.needsStore(asked.getPosition())
          || (asked.getMeasured()
              && Positions.resolve(asked.getPosition(), view, reader) < view.highWatermark()
              && view.logStartOffset() < view.highWatermark());
    }

    private void arrived() {
      if (missing.decrementAndGet() == 0) {
        askStore();
      }
    }

    private void askStore() {
      List<Stored> places = List.copyOf(stored);
      List<CompletableFuture<Void>> tasks = new ArrayList<>();
      for (int from = 0; from < places.size(); from += TASK_PLACES) {
        List<Stored> some = places.subList(from, Math.min(places.size(), from + TASK_PLACES));
        try {
          tasks.add(CompletableFuture.runAsync(() -> some.forEach(this::read), broker.readPool()));
        } catch (RejectedExecutionException e) {
          some.forEach(one -> failed(one.place(), Errors.throttled("read pool", 0)));
        }
      }
      var unused =
          CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new))
              .whenComplete((done, thrown) -> answer.complete(answers()));
    }

    private List<FoundPlace> answers() {
      List<FoundPlace> all = new ArrayList<>(wanted.size());
      for (int place = 0; place < wanted.size(); place++) {
        all.add(found.get(place));
      }
      return all;
    }

    private void read(Stored one) {
      int place = one.place();
      try {
        found.set(place, read(wanted.get(place), one.view()));
      } catch (StoreException e) {
        PartitionOfTopic partition = partitionOf(place);
        failed(
            place,
            partition == null
                ? noLeader(place)
                : Positions.storeFailure(
                    e,
                    partition.topic().name(),
                    partition.partition().partition(),
                    broker.brokerId()));
      } catch (RuntimeException e) {
        LOG.error("a read of group {} failed", wanted.get(place).getGroupId(), e);
        failed(place, Errors.internal(broker.brokerId()));
      }
    }

    private FoundPlace read(WantedPlace asked, GroupView view) {
      long offset = Positions.resolve(asked.getPosition(), view, reader);
      FoundPlace place = at(view, offset);
      long from = Math.max(offset, view.logStartOffset());
      if (!asked.getMeasured() || from >= view.highWatermark()) {
        return place;
      }
      Backlog backlog = Backlog.behind(view, from, reader);
      return place.toBuilder()
          .setBytes(backlog.bytes())
          .setAgeMs(Math.max(0, broker.wallMillis() - backlog.appendTimeMs()))
          .build();
    }

    private static FoundPlace at(GroupView view, long offset) {
      return FoundPlace.newBuilder()
          .setOffset(offset)
          .setLogStartOffset(view.logStartOffset())
          .setHighWatermark(view.highWatermark())
          .build();
    }

    private void failed(int place, BrokerError error) {
      found.set(place, FoundPlace.newBuilder().setFailure(Statuses.toFailure(error)).build());
    }

    private BrokerError noLeader(int place) {
      PartitionOfTopic partition = partitionOf(place);
      return partition == null
          ? Errors.noLeader("(group " + wanted.get(place).getGroupId() + ")", 0)
          : Errors.noLeader(partition.topic().name(), partition.partition().partition());
    }

    private @Nullable PartitionOfTopic partitionOf(int place) {
      return broker.image().partitionOf(wanted.get(place).getGroupId());
    }
  }
}
