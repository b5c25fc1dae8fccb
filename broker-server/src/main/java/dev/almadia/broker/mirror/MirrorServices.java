// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.MetadataChanges;
import dev.almadia.broker.cluster.MetadataLeaderCall;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.mirror.core.PromotionGate;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerMirrorServiceGrpc;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.ListMirrorsResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Creates the parts of this package, and serves their calls. Their loops start with the first
 * mirror, so a cluster without one pays nothing. Any thread.
 */
public final class MirrorServices implements MetadataListener, AutoCloseable {
  /** For forwarded calls without a deadline. A promotion may wait this long. */
  private static final long CALL_MS = PromotionGate.WAIT_MS_MAX + 60_000;

  /** What mirrors copy into, besides topics. */
  public record Contents(
      GroupCalls groups,
      Function<List<LaneName>, CompletableFuture<Map<LaneName, Long>>> oldestOffsets,
      Supplier<SchemaCopier.Target> schemas) {}

  private final MirrorContext context;
  private final MirrorController controller;
  private final MirrorAdmin admin;
  private final MirrorVerifier verifier;

  /** The metadata's shard only. */
  private boolean isStarted;

  /**
   * Creates the parts.
   *
   * @param heldBytesMax no fetch starts while this many copied bytes wait for their commit
   */
  public MirrorServices(
      Leaders leaders,
      ControlParts parts,
      Contents contents,
      Function<Mirror, MirrorSource> opener,
      long heldBytesMax) {
    Sources sources = new Sources(opener);
    context =
        new MirrorContext(
            parts,
            contents,
            sources,
            new MirrorFetchers(parts.context(), parts.partitions(), sources, heldBytesMax));
    controller = new MirrorController(context);
    admin = new MirrorAdmin(context, controller);
    verifier = new MirrorVerifier(leaders, context);
  }

  /**
   * A checkpoint may bring a promoted topic whose mirror is deleted, and whose logs must still
   * switch.
   */
  @Override
  public void imageChanged(ImageDiff diff) {
    MetadataImage after = diff.after();
    if (!isStarted
        && (!after.mirrors().isEmpty()
            || (after.revision() > diff.before().revision() + 1
                && after.topics().values().stream()
                    .anyMatch(topic -> topic.config().hasMirroredFrom())))) {
      isStarted = true;
      context.fetchers().start();
      controller.start();
    }
  }

  public ServerServiceDefinition forClients() {
    return ServerServiceDefinition.builder(MirrorServiceGrpc.getServiceDescriptor())
        .addMethod(
            atLeader(
                MirrorServiceGrpc.getCreateMirrorMethod(),
                Forwarder.Effect.WRITE,
                (request, call) -> admin.create(request, call.context())))
        .addMethod(
            atLeader(
                MirrorServiceGrpc.getUpdateMirrorMethod(),
                Forwarder.Effect.WRITE,
                (request, call) -> admin.update(request, call.context())))
        .addMethod(
            atLeader(
                MirrorServiceGrpc.getDeleteMirrorMethod(),
                Forwarder.Effect.WRITE,
                (request, call) -> admin.delete(request)))
        .addMethod(
            atLeader(
                MirrorServiceGrpc.getPromoteTopicsMethod(),
                Forwarder.Effect.WRITE,
                (request, call) ->
                    new Promotion(context, controller.syncOf(request.getMirror()), request, call)
                        .start()))
        .addMethod(
            atLeader(
                MirrorServiceGrpc.getDescribeMirrorMethod(),
                Forwarder.Effect.READ,
                (request, call) ->
                    new MirrorDescription(
                            context,
                            controller.syncOf(request.getMirror()),
                            request,
                            context.broker().access().visibleTo(call.caller()))
                        .start()))
        .addMethod(
            MirrorServiceGrpc.getListMirrorsMethod(),
            Answers.unary((request, call) ->
                context.broker().metadataBarrier(call.deadline()).thenApply(ok -> list())))
        .addMethod(MirrorServiceGrpc.getVerifyMirrorMethod(), Answers.unary(verifier::verify))
        .build();
  }

  public ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(BrokerMirrorServiceGrpc.getServiceDescriptor())
        .addMethod(
            BrokerMirrorServiceGrpc.getReportMirrorMethod(),
            Answers.unary((request, call) -> context.reportHere(request)))
        .addMethod(
            BrokerMirrorServiceGrpc.getCheckSourceMethod(),
            Answers.unary(
                (request, call) -> Async.startOn(context.timer(), () -> admin.checkHere(request))))
        .build();
  }

  private ListMirrorsResponse list() {
    return ListMirrorsResponse.newBuilder()
        .addAllMirrors(
            context.image().mirrors().values().stream().map(StoredMirror::getMirror).toList())
        .build();
  }

  /**
   * Serves a call on the metadata leader's timer thread. A change is answered when the other
   * brokers know it.
   */
  private <Q, R> ServerMethodDefinition<Q, R> atLeader(
      MethodDescriptor<Q, R> method,
      Forwarder.Effect effect,
      BiFunction<Q, CallContext, CompletableFuture<R>> steps) {
    var leader = new MetadataLeaderCall<>(context.parts(), method, CALL_MS);
    Function<R, CompletableFuture<R>> propagate =
        answer ->
            effect == Forwarder.Effect.READ
                ? CompletableFuture.completedFuture(answer)
                : new MetadataChanges(context.parts())
                    .awaitPropagation()
                    .thenApply(known -> answer);
    return ServerMethodDefinition.create(
        method,
        Answers.unary((request, call) -> {
          return leader.start(
              call,
              request,
              effect,
              () ->
                  context
                      .broker()
                      .metadataBarrier(call.deadline())
                      .thenCompose(
                          ok -> Async.startOn(context.timer(), () -> steps.apply(request, call)))
                      .thenCompose(propagate));
        }));
  }

  @Override
  public void close() {
    context.fetchers().close();
    context.sources().close();
  }
}
