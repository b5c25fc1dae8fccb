// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Turns;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListDeadLettersResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.RedriveResponse;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Serves ListDeadLetters, RedriveDeadLetters and Redrive. Any thread; nothing blocks.
 *
 * <p>All brokers forward redrives to the same one, where those of a group take turns. A second
 * redrive of a letter therefore finds the mark of the first.
 */
final class LetterHandler {
  private static final int PAGE_DEFAULT = 100;
  private static final int PAGE_MAX = 1_000;
  private static final int PAGE_BYTES = 2 << 20;
  private static final int PAGE_READS = 64;

  /** The redrives of one group that run or wait. */
  private static final int TURNS_MAX = 32;

  /** What a redrive uses. */
  record Parts(
      BrokerContext broker,
      LetterStore store,
      LetterRedrive.Reopener reopener,
      Republisher republisher) {
    QueueRights rights() {
      return new QueueRights(broker);
    }
  }

  private final Leaders leaders;
  private final BrokerContext broker;
  private final QueueLookup lookup;
  private final Parts parts;
  private final JobHandler jobs;
  private final KeptJobs kept;

  /** By group, while it has redrives. Guarded by this. */
  private final Map<String, Turns> turns = new HashMap<>();

  LetterHandler(Leaders leaders, QueueLookup lookup, Parts parts, JobHandler jobs, KeptJobs kept) {
    this.jobs = jobs;
    this.kept = kept;
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.lookup = lookup;
    this.parts = parts;
  }

  private void requireRead(String topic, CallContext call, MethodDescriptor<?, ?> method) {
    parts
        .rights()
        .check(call.caller(), Permission.PERMISSION_TOPIC_READ, topic, call.origin(method))
        .require();
  }

  /** Finds a group. Fails if it has a dead-letter topic that the caller may not read. */
  private CompletableFuture<StoredQueueGroup> find(
      String name, CallContext call, MethodDescriptor<?, ?> method) {
    return lookup
        .find(name, call)
        .thenApply(image -> {
          StoredQueueGroup group = Objects.requireNonNull(image.queueGroups().get(name));
          if (!group.getConfig().getDeadLetterTopic().isEmpty()) {
            requireRead(group.getConfig().getDeadLetterTopic(), call, method);
          }
          return group;
        });
  }

  CompletableFuture<ListDeadLettersResponse> list(
      ListDeadLettersRequest request, CallContext call) {
    PageBytes.checkSize(request.getPageSize());
    RecordFilter.check(request.getFilter()).require();
    var wanted = LetterStore.Wanted.of(request.getFilter(), call);
    var method = QueueServiceGrpc.getListDeadLettersMethod();
    return find(request.getGroup(), call, method)
        .thenCompose(group -> {
          if (QueueImage.keepsDead(group.getConfig())) {
            return wanted.isAll()
                ? kept.list(group, request.getPageToken(), sizeOf(request), call)
                : kept.list(
                        group,
                        request.getPageToken(),
                        Math.min(PAGE_DEFAULT, sizeOf(request)),
                        call)
                    .thenCompose(page -> matching(page, wanted));
          }
          String topic = group.getConfig().getDeadLetterTopic();
          if (topic.isEmpty()) {
            return CompletableFuture.completedFuture(ListDeadLettersResponse.getDefaultInstance());
          }
          return parts
              .store
              .open(request.getGroup(), topic)
              .thenCompose(log -> list(log, request, wanted))
              // Checks again, because the caller's permission may have been revoked meanwhile.
              .thenApply(page -> {
                requireRead(topic, call, method);
                return page;
              });
        });
  }

  private static int sizeOf(ListDeadLettersRequest request) {
    return request.getPageSize() == 0 ? PAGE_DEFAULT : Math.min(PAGE_MAX, request.getPageSize());
  }

  private CompletableFuture<ListDeadLettersResponse> list(
      LetterStore.Log log, ListDeadLettersRequest request, LetterStore.Wanted wanted) {
    return parts.store.cursors(log).thenCompose(all -> new Page(log, all, request, wanted).fill());
  }

  /** Reduces a page of kept jobs to those that a client wants. */
  private CompletableFuture<ListDeadLettersResponse> matching(
      ListDeadLettersResponse jobs, LetterStore.Wanted wanted) {
    ListDeadLettersResponse.Builder page = jobs.toBuilder().clearDeadLetters();
    return Async.inTurn(
            broker,
            jobs.getDeadLettersList(),
            job ->
                parts
                    .store
                    .find(job, wanted)
                    .thenApply(found -> {
                      page.addAllDeadLetters(found.letters());
                      count(page, found, wanted);
                      return Ok.OK;
                    }))
        .thenApply(done -> page.build());
  }

  private static void count(
      ListDeadLettersResponse.Builder page, LetterStore.Stretch read, LetterStore.Wanted wanted) {
    if (Searches.isSearch(wanted.filter())) {
      page.setSearch(Searches.add(page.getSearch(), read.search()));
    }
  }

  /** One page of the list. One step at a time. */
  private final class Page {
    private final LetterStore.Log log;
    private final List<RedriveCursor> cursors;
    private final LetterWalk walk;
    private final LetterStore.Wanted wanted;
    private final int size;
    private final ListDeadLettersResponse.Builder page = ListDeadLettersResponse.newBuilder();
    private int reads;
    private long bytes;

    Page(
        LetterStore.Log log,
        List<RedriveCursor> cursors,
        ListDeadLettersRequest request,
        LetterStore.Wanted wanted) {
      this.log = log;
      this.wanted = wanted;
      this.cursors = cursors;
      this.walk = new LetterWalk(log, request.getPageToken(), false);
      this.size = sizeOf(request);
    }

    CompletableFuture<ListDeadLettersResponse> fill() {
      long searchBytesMax =
          Math.min(Scan.FILTERED_BYTES_MAX, QuotaGate.readBytesMax(wanted.call().context()));
      if (!walk.maybeFindOpen(cursors)
          || reads++ == PAGE_READS
          || page.getSearch().getBytes() >= searchBytesMax) {
        return finish();
      }
      RedriveCursor cursor = cursors.get(walk.partition());
      // One more letter shows whether another page follows.
      int lettersMax = size - page.getDeadLettersCount() + 1;
      return parts
          .store
          .read(
              log,
              walk.partition(),
              walk.offset(),
              walk.end(),
              Math.max(PAGE_DEFAULT, lettersMax),
              wanted)
          .thenCompose(stretch -> {
            count(page, stretch, wanted);
            for (DeadLetter letter : stretch.letters()) {
              if (cursor.isDone(letter.getId().getOffset())) {
                continue;
              }
              if (page.getDeadLettersCount() == size || bytes >= PAGE_BYTES) {
                walk.moveTo(letter.getId().getOffset());
                return finish();
              }
              page.addDeadLetters(letter);
              bytes += letter.getSerializedSize();
            }
            walk.moveTo(stretch.to());
            return fill();
          });
    }

    private CompletableFuture<ListDeadLettersResponse> finish() {
      return CompletableFuture.completedFuture(
          page.setDeadLetterTopic(log.topic().name()).setNextPageToken(walk.token()).build());
    }
  }

  CompletableFuture<RedriveDeadLettersResponse> redrive(
      RedriveDeadLettersRequest request, CallContext call) {
    String group = request.getGroup();
    var method = QueueServiceGrpc.getRedriveDeadLettersMethod();
    return Async.ifAccepted(
            check(request).then(ok -> checkOptions(request, broker.image())),
            ok -> find(group, call, method))
        .thenCompose(found -> {
          if (QueueImage.keepsDead(found.getConfig())) {
            return kept.redrive(found, request, call);
          }
          if (request.getIdsList().stream().anyMatch(id -> !id.getTopic().isEmpty())) {
            return Async.refused(
                Errors.invalid(
                    "ids.topic",
                    "set",
                    "is only for the kept jobs of a share group; list the dead letters again"));
          }
          String topic = found.getConfig().getDeadLetterTopic();
          if (topic.isEmpty()) {
            return Async.refused(
                Errors.invalid(
                    "group",
                    group,
                    "has no dead-letter topic; 'almadia queues alter --dead-letter' sets one"));
          }
          if (request.getValidateOnly()) {
            return open(topic, request).thenCompose(log -> redrive(log, request, call));
          }
          return request.getRepublish()
              ? parts.republisher.paced(call, () -> redriveInTurn(topic, request, call))
              : redriveInTurn(topic, request, call);
        });
  }

  private CompletableFuture<LetterStore.Log> open(String topic, RedriveDeadLettersRequest request) {
    return parts
        .store
        .open(request.getGroup(), topic)
        .thenApply(log -> log.readBy(request.getConsumerGroup()));
  }

  private CompletableFuture<RedriveDeadLettersResponse> redriveInTurn(
      String topic, RedriveDeadLettersRequest request, CallContext call) {
    // The ends are from before the wait, or a double click would take second deaths.
    return atOwner(
        QueueServiceGrpc.getRedriveDeadLettersMethod(),
        request,
        call,
        () ->
            open(topic, request)
                .thenCompose(log -> enqueue(log.group(), () -> redrive(log, request, call))));
  }

  /** Reopens jobs by their offsets, and marks their pending letters. */
  CompletableFuture<RedriveResponse> redriveOffsets(RedriveRequest request, CallContext call) {
    String group = request.getGroup();
    return Async.ifAccepted(
            QueueChecks.check(request),
            ok -> lookup.find(group, request.getTopic(), List.of(request.getPartition()), call))
        .thenCompose(queue -> {
          String topic = queue.config().getDeadLetterTopic();
          if (broker.image().topic(topic) == null) {
            return parts.reopener.reopen(request, call);
          }
          return atOwner(
              QueueServiceGrpc.getRedriveMethod(),
              request,
              call,
              () ->
                  parts
                      .store
                      .open(group, topic)
                      .thenCompose(log -> {
                        OffsetRedrive redrive = new OffsetRedrive(parts, jobs, log, request, call);
                        return redrive.search().thenCompose(found -> enqueue(group, redrive::run));
                      }));
        });
  }

  private <Q, R> CompletableFuture<R> atOwner(
      MethodDescriptor<Q, R> method,
      Q request,
      CallContext call,
      Supplier<CompletableFuture<R>> here) {
    int owner = call.hop() == Hop.FORWARDED ? broker.brokerId() : owner();
    return owner == broker.brokerId()
        ? here.get()
        : leaders
            .forwarder()
            .unary(
                Forwarder.Destination.of(owner).onBehalfOf(call.caller()),
                method,
                request,
                Forwarder.Effect.WRITE,
                call.deadline());
  }

  private CompletableFuture<RedriveDeadLettersResponse> redrive(
      LetterStore.Log log, RedriveDeadLettersRequest request, CallContext call) {
    return parts
        .store
        .cursors(log)
        .thenCompose(cursors -> new LetterRedrive(parts, log, cursors, request, call).run());
  }

  /** With the feature, no broker is left that would ignore the options of a forwarded call. */
  static Decision<Ok> checkOptions(RedriveDeadLettersRequest request, MetadataImage image) {
    String reader = request.getConsumerGroup();
    if (reader.isEmpty() && !request.getRepublish() && !request.getValidateOnly()) {
      return Decision.ok();
    }
    return Features.check(Feature.REDRIVE_OPTIONS, image)
        .then(ok ->
            reader.isEmpty() ? Decision.ok() : checkReader(reader, request.getGroup(), image));
  }

  /** The marks of another queue group change only in that group's turns. */
  private static Decision<Ok> checkReader(String reader, String group, MetadataImage image) {
    return RedriveGroups.ownerOf(reader, image).orElse(group).equals(group)
        ? GroupNames.check("consumer_group", reader)
        : QueueChecks.invalid(
            "consumer_group", reader, "belongs to another queue group; choose another name");
  }

  private static Decision<Ok> check(RedriveDeadLettersRequest request) {
    int ids = request.getIdsCount();
    if (request.getAll() == (ids > 0)) {
      return QueueChecks.invalid("ids, all", ids > 0 ? "both" : "none", "set one of them");
    }
    if (ids > RedriveCursor.WINDOW) {
      return QueueChecks.invalid("ids", ids, "must be at most " + RedriveCursor.WINDOW);
    }
    if (ids > 0 && !request.getPageToken().isEmpty()) {
      return QueueChecks.invalid("page_token", request.getPageToken(), "is only for all");
    }
    long lowest = request.getIdsList().stream().mapToLong(DeadLetterId::getOffset).min().orElse(0);
    return lowest < 0
        ? QueueChecks.invalid("ids.offset", lowest, "must not be negative")
        : Decision.ok();
  }

  /** The reachable broker with the lowest id. */
  private int owner() {
    return broker.image().brokers().values().stream()
        .filter(one -> broker.isReachable(one.brokerId()))
        .map(BrokerImage::brokerId)
        .findFirst()
        .orElse(broker.brokerId());
  }

  private synchronized <R> CompletableFuture<R> enqueue(
      String group, Supplier<CompletableFuture<R>> redrive) {
    Turns ofGroup =
        turns.computeIfAbsent(
            group,
            none -> new Turns("redrives of a queue group", Async.timer(broker), 1, TURNS_MAX));
    var response = ofGroup.run(redrive);
    Async.whenDone(response, (answer, thrown) -> forgetIfIdle(group));
    return response;
  }

  private synchronized void forgetIfIdle(String group) {
    turns.computeIfPresent(group, (same, ofGroup) -> ofGroup.isIdle() ? null : ofGroup);
  }
}
