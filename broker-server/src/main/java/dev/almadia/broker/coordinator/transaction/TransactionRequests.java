// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.ComparedOffset;
import java.util.List;

/** Checks the requests of clients about transactions. Stateless. */
public final class TransactionRequests {
  private static final int OFFSETS_MAX = 5_000;

  private TransactionRequests() {}

  /** Checks a begin, and returns its handle without id and timeout. */
  static Decision<TransactionHandle.Builder> handleOf(BeginTransactionRequest request) {
    boolean hasGroup = !request.getGroup().isEmpty();
    boolean hasProducer = !request.getProducerId().isEmpty();
    if ((hasGroup && hasProducer) || (request.hasOnly() && (hasGroup || hasProducer))) {
      return invalid("group, producer_id, only", "more than one", "set at most one of them");
    }
    if (request.getProducerEpoch() < 0 || (request.getProducerEpoch() > 0 && !hasProducer)) {
      return invalid(
          "producer_epoch",
          request.getProducerEpoch(),
          "must not be negative, and needs a producer_id");
    }
    Decision<Decision.Ok> name =
        hasGroup
            ? GroupNames.check("group", request.getGroup())
            : hasProducer
                ? TopicNames.checkId("producer_id", request.getProducerId())
                : Decision.ok();
    return name.map(ok ->
        TransactionHandle.newBuilder()
            .setGroup(request.getGroup())
            .setProducerId(request.getProducerId())
            .setProducerEpoch(request.getProducerEpoch()));
  }

  /** The transaction that a request names by its handle or by its id. */
  static Decision<TransactionId> idOf(ByteString handle, String id) {
    if (handle.isEmpty()) {
      return TransactionId.parse("transaction_id", id);
    }
    return id.isEmpty()
        ? Handles.decode(handle).map(known -> TransactionId.of(known.getId()))
        : invalid("transaction_id", id, "must be empty if transaction is set");
  }

  /** Checks a commit, and returns it without its offsets and its fingerprint. */
  public static Decision<TransactionCommit.Builder> commitOf(CommitTransactionRequest request) {
    return Handles.decode(request.getTransaction())
        .then(handle ->
            checkOptions(handle, request)
                .then(ok -> checkOffsets(request.getOffsetsList()))
                .then(ok ->
                    DecisionParts.of(
                        TransactionId.of(handle.getId()),
                        request.getReceiptsList(),
                        request.getRecordCount()))
                .then(parts ->
                    DecisionParts.withHeld(
                        TransactionId.of(handle.getId()), parts, request.getQueueReceiptsList()))
                .map(parts -> commitOf(handle, parts, request)))
        .then(commit ->
            request.getAfter().isEmpty()
                ? Decision.accept(commit)
                : withAfter(commit, request.getAfter()));
  }

  private static Decision<TransactionCommit.Builder> withAfter(
      TransactionCommit.Builder commit, ByteString bytes) {
    TransactionId id = TransactionId.of(commit.getHandle().getId());
    Decision<TransactionId> after = idOf(bytes, "");
    return after.isRefused() || after.value().log() != id.log() || after.value().equals(id)
        ? invalid(
            "after",
            bytes.size() + " bytes",
            "must be another handle of the same transaction coordinator; begin with 'like'")
        : Decision.accept(commit.setAfterId(after.value().toString()));
  }

  private static TransactionCommit.Builder commitOf(
      TransactionHandle handle, List<DecisionPart> parts, CommitTransactionRequest request) {
    TransactionCommit.Builder commit =
        TransactionCommit.newBuilder()
            .setHandle(handle)
            .addAllParts(parts)
            .setNote(request.getNote());
    return request.hasExpectedNextOffset()
        ? commit.setExpectedNextOffset(request.getExpectedNextOffset())
        : commit;
  }

  private static Decision<Decision.Ok> checkOptions(
      TransactionHandle handle, CommitTransactionRequest request) {
    if (request.getOffsetsCount() > 0 && handle.getGroup().isEmpty()) {
      return invalid(
          "offsets",
          request.getOffsetsCount() + " offsets",
          "need a transaction that was begun with their group");
    }
    if (!request.getNote().isEmpty() && handle.getProducerId().isEmpty()) {
      return invalid(
          "note", request.getNote(), "needs a transaction that was begun with a producer_id");
    }
    boolean isOnly = !MetadataImage.isCoordinator(TransactionId.of(handle.getId()).log());
    if (request.hasExpectedNextOffset() && (!isOnly || request.getExpectedNextOffset() < 0)) {
      return invalid(
          "expected_next_offset",
          request.getExpectedNextOffset(),
          "must not be negative, and needs a transaction that was begun with 'only'");
    }
    return checkNote("note", request.getNote());
  }

  private static Decision<Decision.Ok> checkOffsets(List<ComparedOffset> offsets) {
    if (offsets.size() > OFFSETS_MAX) {
      return Decision.refuse(TransactionErrors.tooLarge("offsets", offsets.size(), OFFSETS_MAX));
    }
    Decision<Decision.Ok> notes = Decision.ok();
    for (ComparedOffset one : offsets) {
      if (one.getFromOffset() < -1 || one.getOffset() < Math.max(0, one.getFromOffset())) {
        return invalid(
            "offsets",
            "from " + one.getFromOffset() + " to " + one.getOffset(),
            "must not be negative or go back; from_offset is -1 where nothing is committed");
      }
      notes = notes.then(ok -> checkNote("offsets.note", one.getNote()));
    }
    return notes;
  }

  private static Decision<Decision.Ok> checkNote(String field, String note) {
    return note.length() <= FrozenLimits.NOTE_CHARS_MAX
        ? Decision.ok()
        : invalid(field, note, "must have at most " + FrozenLimits.NOTE_CHARS_MAX + " characters");
  }

  /** A hash of what a commit asks for; never 0. Logs keep it, so the function must not change. */
  public static long fingerprint(Message request) {
    return Hashing.farmHashFingerprint64().hashBytes(request.toByteArray()).asLong() | 1;
  }

  private static <T> Decision<T> invalid(String field, Object value, String rule) {
    return Decision.refuse(Errors.invalid(field, String.valueOf(value), rule));
  }
}
