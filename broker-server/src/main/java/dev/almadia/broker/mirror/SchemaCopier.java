// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.SchemaServiceGrpc;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Lets the schema registry follow the source's, until all topics are promoted. Timer thread only.
 */
public final class SchemaCopier implements Copier {
  /** This cluster's registry, for one mirror. */
  public interface Target {
    /** Applies what the source exports, and completes on any thread with what still differs. */
    CompletableFuture<List<MirrorGap>> copy(
        long mirrorId,
        Function<ExportSchemasRequest, CompletableFuture<ExportSchemasResponse>> export);
  }

  private final MirrorContext context;
  private final Target target;

  SchemaCopier(MirrorContext context) {
    this.context = context;
    this.target = context.schemas().get();
  }

  @Override
  public CompletableFuture<Compared> copy(Mirror mirror, List<TopicImage> topics) {
    Set<String> names = new TreeSet<>(topics.stream().map(TopicImage::name).toList());
    if (topics.stream().noneMatch(TopicImage::isMirrored)) {
      return CompletableFuture.completedFuture(new Compared(names, List.of(), List.of()));
    }
    MirrorSource source = context.sources().of(mirror);
    return context
        .await(source.kind().thenCompose(kind -> copyFrom(source, kind, mirror)))
        .thenApply(gaps -> new Compared(names, gaps, List.of()));
  }

  private CompletableFuture<List<MirrorGap>> copyFrom(
      MirrorSource source, MirrorSource.Kind kind, Mirror mirror) {
    return switch (kind) {
      case KAFKA ->
          leftOut(
              "Kafka keeps them in a separate registry. The mirror does not check what 'almadia schemas import' copies from there");
      case ALMADIA ->
          mirror.getWhole()
              ? target.copy(
                  mirror.getMirrorId(),
                  request ->
                      source
                          .call(SchemaServiceGrpc.getExportSchemasMethod(), request)
                          .thenApply(Decision::value))
              : leftOut(
                  "the mirror is not whole. Use 'almadia mirrors alter "
                      + mirror.getMirror()
                      + " --whole', or 'almadia schemas import'");
    };
  }

  private static CompletableFuture<List<MirrorGap>> leftOut(String reason) {
    String message = "schemas are not mirrored, because " + reason;
    return CompletableFuture.completedFuture(
        List.of(
            MirrorCode.SCHEMAS_NOT_COPIED.gap(
                MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT, "", message)));
  }
}
