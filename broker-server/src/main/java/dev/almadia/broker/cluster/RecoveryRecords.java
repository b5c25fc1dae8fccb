// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.EndOperation;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.RecordRecoveryRequest;
import dev.almadia.internal.v1.RecordRecoveryResponse;
import dev.almadia.internal.v1.StartEmpty;
import dev.almadia.internal.v1.StartRecovery;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records an unsafe recovery in the metadata, through the metadata leader. Any thread. */
final class RecoveryRecords {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryRecords.class);

  private final ControlContext context;
  private final MetadataChanges changes;

  RecoveryRecords(ControlParts parts) {
    this.context = parts.context();
    this.changes = new MetadataChanges(parts);
  }

  /**
   * Begins the recovery, and gives the operation's id when this broker's metadata show it.
   *
   * @param disks those that the plan saw
   */
  CompletableFuture<Long> begin(StartRecovery start, List<String> disks) {
    return record(RecordRecoveryRequest.newBuilder().addAllDisks(disks).setStart(start).build())
        .thenApply(RecordRecoveryResponse::getOperationId);
  }

  /** Completes when this broker's metadata show the new partitions. */
  CompletableFuture<?> startEmpty(StartEmpty command) {
    return record(RecordRecoveryRequest.newBuilder().setStartEmpty(command).build())
        .thenCompose(done -> context.metadataBarrier(null));
  }

  /** Ends the operation, which would otherwise wait for the partitions that have failed. */
  CompletableFuture<Ok> fail(long operationId, String why) {
    LOG.warn("unsafe: {}", why);
    EndOperation.Builder end =
        EndOperation.newBuilder()
            .setOperationId(operationId)
            .setEnd(OperationEnd.OPERATION_END_FAILED)
            .setMessage(why);
    return Async.watched(record(RecordRecoveryRequest.newBuilder().setEnd(end).build()))
        .handle((answer, thrown) -> {
          if (thrown != null) {
            LOG.warn("unsafe: could not end the operation", thrown);
          }
          return Ok.OK;
        });
  }

  private static NoteForced noteOf(String message) {
    return NoteForced.newBuilder().setGroupId(-1).setMessage(message).build();
  }

  /** Adds a note to the metadata, or logs it locally if that fails. */
  void note(String text) {
    NoteForced note = noteOf("unsafe recovery: " + text);
    LOG.warn("{}", note.getMessage());
    Async.whenDone(
        record(RecordRecoveryRequest.newBuilder().setNote(note).build()),
        (answer, thrown) -> {
          if (thrown != null) {
            LOG.warn("unsafe: could not record the note in the metadata", thrown);
          }
        });
  }

  /** Records a step of a recovery, also for another broker. */
  CompletableFuture<RecordRecoveryResponse> record(RecordRecoveryRequest request) {
    return changes.start(
        new MetadataChange<>(
            BrokerServiceGrpc.getRecordRecoveryMethod(),
            request,
            image -> check(image, request).map(ok -> command(request)),
            false,
            false,
            (image, command, index) ->
                RecordRecoveryResponse.newBuilder()
                    .setOperationId(command.hasStartRecovery() ? index : 0)
                    .build(),
            (image, answer) -> image.revision() >= answer.getOperationId()));
  }

  /** A lost disk may have returned since the plan, and may not have registered yet. */
  private Decision<Ok> check(MetadataImage image, RecordRecoveryRequest request) {
    StartRecovery start = request.getStart();
    boolean hasChanged =
        (request.getDisksCount() > 0 && !request.getDisksList().equals(image.disks()))
            || start.getLostBrokerIdsList().stream().anyMatch(context::isReachable)
            || start.getRunningBrokerIdsList().stream()
                .anyMatch(broker -> image.formerDisk(broker, context.linkedDisk(broker)) != null);
    return hasChanged ? Decision.refuse(ClusterErrors.recoveryOutdated()) : Decision.ok();
  }

  private MetadataCommand command(RecordRecoveryRequest request) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder().setTimeMs(context.wallMillis());
    if (request.hasEnd()) {
      return command.setEndOperation(request.getEnd()).build();
    }
    if (request.hasStartEmpty()) {
      return command.setStartEmpty(request.getStartEmpty()).build();
    }
    return request.hasStart()
        ? command.setStartRecovery(request.getStart()).build()
        : command.setNoteForced(request.getNote()).build();
  }
}
