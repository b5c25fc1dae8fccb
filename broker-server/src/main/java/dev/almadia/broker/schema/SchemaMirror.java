// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static dev.almadia.broker.core.MirrorCode.SCHEMAS_NOT_COPIED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;

import dev.almadia.broker.config.RoundMemory;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.schema.core.Change;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.schema.core.MirrorScope;
import dev.almadia.broker.schema.core.MirroredRegistry;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.RegistryGaps;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the registry of one mirror's source, and applies it here. While neither side changes, a
 * round is one call without rows. Any thread; nothing blocks.
 */
public final class SchemaMirror {
  /** The pages and changes of one round. They suffice for a registry of 1 GiB. */
  private static final int STEPS_MAX = 1024;

  /** The gaps between two registries. They hold until either one or the scope changes. */
  private record Outcome(String etag, LogState own, MirrorScope scope, List<MirrorGap> gaps) {}

  private final BrokerContext broker;
  private final SchemaLog log;

  /** Volatile, because a round ends on any thread. */
  private volatile @Nullable Outcome last;

  public SchemaMirror(BrokerContext broker, SchemaLog log) {
    this.broker = broker;
    this.log = log;
  }

  /** Runs a round, and completes with what still differs. */
  public CompletableFuture<List<MirrorGap>> copy(
      long mirrorId,
      Function<ExportSchemasRequest, CompletableFuture<ExportSchemasResponse>> export) {
    Round round = new Round(mirrorId, export);
    return log.currentState(null)
        .thenCompose(round::start)
        .whenComplete(Cleanup.of((outcome, thrown) -> round.memory.close()))
        .thenApply(outcome -> {
          last = outcome;
          return outcome.gaps();
        });
  }

  /** Its steps follow each other. */
  private final class Round {
    private final long mirrorId;
    private final Function<ExportSchemasRequest, CompletableFuture<ExportSchemasResponse>> export;
    private final ExportSchemasRequest.Builder next = ExportSchemasRequest.newBuilder();
    private final RoundMemory memory = new RoundMemory(broker.memory());
    private Registry source = Registry.EMPTY;
    private int hiddenSubjects;
    private int steps;

    Round(
        long mirrorId,
        Function<ExportSchemasRequest, CompletableFuture<ExportSchemasResponse>> export) {
      this.mirrorId = mirrorId;
      this.export = export;
    }

    CompletableFuture<Outcome> start(LogState own) {
      Outcome known = last;
      if (known == null || !known.own().hasSameEnd(own) || !known.scope().equals(scope())) {
        return read();
      }
      return export
          .apply(ExportSchemasRequest.newBuilder().setEtag(known.etag()).setHasAll(true).build())
          .thenCompose(page ->
              page.getEtag().equals(known.etag())
                  ? CompletableFuture.completedFuture(known)
                  : take(page));
    }

    private MirrorScope scope() {
      return MirrorScope.of(broker.image(), mirrorId);
    }

    private CompletableFuture<Outcome> read() {
      countStep();
      return export.apply(next.build()).thenCompose(this::take);
    }

    private CompletableFuture<Outcome> take(ExportSchemasResponse page) {
      return broker.readPool().supply(() -> add(page)).thenCompose(more -> more ? read() : write());
    }

    /** Returns whether another page is to be read. */
    private boolean add(ExportSchemasResponse page) {
      long bytesBefore = source.totals().bytes();
      if (!page.getEtag().equals(next.getEtag())) {
        source = Registry.EMPTY;
        next.setEtag(page.getEtag()).clearKnownRows();
      }
      try {
        source = source.with(page.getRowsList());
      } catch (IllegalArgumentException e) {
        throw failure(
            "the source's schemas cannot be read, because "
                + e.getMessage()
                + "; upgrade this cluster");
      }
      Decision<Ok> room = memory.grow(source.totals().bytes() - bytesBefore);
      if (room.isRefused()) {
        throw failure("the source's schemas cannot be read. " + room.error().message());
      }
      next.setKnownRows(next.getKnownRows() + page.getRowsCount());
      hiddenSubjects = page.getHiddenSubjects();
      return page.getMore() && !isTooLarge();
    }

    private boolean isTooLarge() {
      return source.totals().bytes() > log.bytesMax();
    }

    private CompletableFuture<Outcome> write() {
      countStep();
      return log.currentState(null)
          .thenCompose(
              state -> log.change(own -> broker.readPool().supply(() -> decide(state, own)), null))
          .thenCompose(
              outcome -> outcome.map(CompletableFuture::completedFuture).orElseGet(this::write));
    }

    /** The change has either rows or the outcome. */
    private Change<Optional<Outcome>> decide(LogState state, Registry own) {
      MirrorScope scope = scope();
      List<Record> rows = isTooLarge() ? List.of() : MirroredRegistry.nextRows(own, source, scope);
      Change<Optional<Outcome>> change = new Change<>(rows, Optional.empty());
      List<MirrorGap> gaps = new ArrayList<>();
      if (isTooLarge() || change.within(own, log.bytesMax()).isRefused()) {
        gaps.add(
            SCHEMAS_NOT_COPIED.gap(
                MIRROR_GAP_KIND_BLOCKED,
                "",
                "the source's schemas do not fit; raise schema-memory-bytes on all brokers here"));
      } else if (rows.isEmpty()) {
        gaps.addAll(new RegistryGaps(own, source, scope).find());
      } else {
        return change;
      }
      if (hiddenSubjects > 0) {
        gaps.add(
            SCHEMAS_NOT_COPIED.gap(
                MIRROR_GAP_KIND_LEFT_OUT,
                "",
                "the mirror may not read "
                    + hiddenSubjects
                    + " of the source's subjects; allow it to describe their topics there"));
      }
      return new Change<>(
          List.of(),
          Optional.of(new Outcome(next.getEtag(), state.withoutRows(), scope, List.copyOf(gaps))));
    }

    private void countStep() {
      if (++steps > STEPS_MAX) {
        throw failure("the schemas change faster than they are copied; the mirror tries again");
      }
    }

    private static BrokerException failure(String message) {
      return MirrorErrors.ofSource(SCHEMAS_NOT_COPIED.note(message));
    }
  }
}
