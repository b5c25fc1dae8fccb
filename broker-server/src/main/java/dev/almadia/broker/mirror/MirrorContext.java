// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Maps;
import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.MirrorReports;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerMirrorServiceGrpc;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.ReportMirrorRequest;
import dev.almadia.internal.v1.ReportMirrorResponse;
import dev.almadia.v1.Mirror;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** What the parts of this package share, and their questions to all brokers. Timer thread only. */
record MirrorContext(
    ControlParts parts,
    MirrorServices.Contents contents,
    Sources sources,
    MirrorFetchers fetchers) {
  private static final long REPORT_MS = 3_000;

  ControlContext broker() {
    return parts.context();
  }

  GroupCalls groups() {
    return contents.groups();
  }

  Supplier<SchemaCopier.Target> schemas() {
    return contents.schemas();
  }

  MetadataImage image() {
    return broker().image();
  }

  /** Brings a future's outcome back to the timer thread. */
  <T> CompletableFuture<T> await(CompletableFuture<T> future) {
    return Async.onTimer(broker(), future);
  }

  /** The timer thread. Any thread may ask for it. */
  Executor timer() {
    return Async.timer(broker());
  }

  /** Fails unless this broker leads the metadata, and the command is accepted. */
  CompletableFuture<MetadataImage> propose(MetadataCommand command) {
    return await(broker().proposeMetadata(command))
        .thenApply(result -> result.outcome().map(ok -> result.image()).value());
  }

  /** Asks every reachable broker, and returns the outcomes by broker id. */
  <Q, R> CompletableFuture<SortedMap<Integer, Decision<R>>> askAll(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<Q, CompletableFuture<R>> here,
      long limitMs) {
    SortedMap<Integer, CompletableFuture<Decision<R>>> answers = new TreeMap<>();
    for (int id : image().brokers().keySet()) {
      if (broker().isReachable(id)) {
        answers.put(
            id,
            Async.decided(
                id == broker().brokerId()
                    ? here.apply(request)
                    : parts
                        .forwarder()
                        .unary(
                            Forwarder.Destination.of(id),
                            method,
                            request,
                            Forwarder.Effect.READ,
                            broker().deadlineAfter(limitMs))));
      }
    }
    return await(Async.all(List.copyOf(answers.values())))
        .thenApply(all -> Maps.transformValues(answers, CompletableFuture::join));
  }

  CompletableFuture<MirrorReports> reports(Mirror mirror) {
    var request = ReportMirrorRequest.newBuilder().setMirrorId(mirror.getMirrorId()).build();
    return askAll(
            BrokerMirrorServiceGrpc.getReportMirrorMethod(), request, this::reportHere, REPORT_MS)
        .thenApply(answers ->
            new MirrorReports(
                answers.values().stream()
                    .filter(answer -> !answer.isRefused())
                    .flatMap(answer -> answer.value().getPartitionsList().stream())
                    .toList()));
  }

  /** Any thread. */
  CompletableFuture<ReportMirrorResponse> reportHere(ReportMirrorRequest request) {
    return Async.startOn(
        timer(), () -> CompletableFuture.completedFuture(fetchers.report(request.getMirrorId())));
  }

  /**
   * Looks at the named topics on both sides, or for no names at all. The source's ranges are read
   * last. So a transaction that commits meanwhile shows in them, and the copy cannot be newer.
   */
  CompletableFuture<Completeness.Facts> facts(Mirror mirror, Set<String> names) {
    MirrorSource source = sources.of(mirror);
    Set<String> own =
        image().topicsOfMirror(mirror.getMirrorId()).stream()
            .map(TopicImage::name)
            .filter(topic -> names.isEmpty() || names.contains(topic))
            .collect(Collectors.toCollection(TreeSet::new));
    var reports = reports(mirror);
    var described = await(source.describe(names.isEmpty() ? null : own));
    var open = await(transactionsOf(source, own));
    return CompletableFuture.allOf(reports, described, open)
        .thenApply(all ->
            Maps.filterKeys(described.join().topics(), own::contains).values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList())
        .thenCompose(partitions -> await(source.ranges(partitions)))
        .thenApply(ranges ->
            new Completeness.Facts(
                described.join().topics(), ranges, open.join(), reports.join(), null))
        .exceptionally(thrown ->
            Completeness.Facts.unknown(
                MirrorErrors.noteOf(Async.errorOf(thrown), MirrorCode.SOURCE_UNREACHABLE)));
  }

  private static CompletableFuture<Map<String, String>> transactionsOf(
      MirrorSource source, Set<String> topics) {
    return Async.decided(source.openTransactions(topics))
        .thenApply(open ->
            open.isRefused()
                    && MirrorCode.SOURCE_REFUSED.isOf(
                        MirrorErrors.noteOf(open.error(), MirrorCode.NOT_COMPARED))
                ? Map.of("", open.error().message())
                : open.value());
  }
}
