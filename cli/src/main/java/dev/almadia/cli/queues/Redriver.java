// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Transaction;
import dev.almadia.client.TransactionOptions;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Brings the records of dead letters back to one queue group. One thread. */
final class Redriver {
  /** What became of a record of the dead-letter topic. */
  enum Result {
    REOPENED,
    /** Its original was in the queue already. */
    UNFINISHED,
    REPUBLISHED,
    SKIPPED,
    /** It is no dead letter of this group. */
    FOREIGN,
    /** It waits for another run. */
    LEFT
  }

  /**
   * Why a letter stays.
   *
   * @param isPassing whether waiting may help
   */
  record Obstacle(String advice, boolean isPassing) {}

  private final AlmadiaClient client;
  private final String group;
  private final boolean republishes;
  private final boolean skipsGone;
  private final Map<String, Topic> topics = new HashMap<>();

  Redriver(AlmadiaClient client, QueueGroup group, boolean republishes, boolean skipsGone) {
    this.client = client;
    this.group = group.getGroup();
    this.republishes = republishes;
    this.skipsGone = skipsGone;
    group
        .getQueuesList()
        .forEach(queue -> topics.put(queue.getTopic(), client.admin().getTopic(queue.getTopic())));
  }

  /**
   * Tries each letter of one source partition once.
   *
   * @param done hears of each letter that needs no further try
   * @return why the others stay
   */
  List<Obstacle> redrive(
      TopicPartition source, List<DeadLetter> letters, BiConsumer<DeadLetter, Result> done) {
    List<Long> offsets =
        letters.stream()
            .filter(this::mayHaveOriginal)
            .map(DeadLetter::sourceOffset)
            .distinct()
            .toList();
    List<RedriveOutcome> outcomes =
        offsets.isEmpty()
            ? List.of()
            : client
                .admin()
                .queues()
                .redrive(group, source.getTopic(), source.getPartition(), offsets);
    List<Obstacle> obstacles = new ArrayList<>();
    List<DeadLetter> copies = new ArrayList<>();
    for (DeadLetter letter : letters) {
      RedriveOutcome outcome =
          mayHaveOriginal(letter)
              ? outcomes.get(offsets.indexOf(letter.sourceOffset()))
              : RedriveOutcome.REDRIVE_OUTCOME_GONE;
      String name =
          Errors.oneLine(source.getTopic())
              + "/"
              + source.getPartition()
              + "@"
              + letter.sourceOffset();
      switch (outcome) {
        case REDRIVE_OUTCOME_REOPENED -> done.accept(letter, Result.REOPENED);
        case REDRIVE_OUTCOME_UNFINISHED -> done.accept(letter, Result.UNFINISHED);
        case REDRIVE_OUTCOME_GONE -> {
          String refusal = whyNoCopy(letter);
          if (republishes && refusal == null) {
            copies.add(letter);
          } else if (skipsGone) {
            done.accept(letter, Result.SKIPPED);
          } else {
            String remedy =
                refusal == null
                    ? "; add --republish to produce its copy, or --skip-gone"
                    : ", and " + refusal + "; add --skip-gone";
            obstacles.add(new Obstacle("the original " + name + " is gone" + remedy, false));
          }
        }
        case REDRIVE_OUTCOME_LATER, REDRIVE_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
            obstacles.add(
                new Obstacle(
                    "the queue has no room for "
                        + name
                        + "; start workers or raise --max-open, and run this again",
                    true));
      }
    }
    if (!copies.isEmpty()) {
      republish(source, copies);
      copies.forEach(letter -> done.accept(letter, Result.REPUBLISHED));
    }
    return obstacles;
  }

  /** A topic that was created after the letter has other records at its offsets. */
  private boolean mayHaveOriginal(DeadLetter letter) {
    Topic topic = topicOf(letter);
    return topic != null
        && Timestamps.toMillis(topic.getCreateTime()) <= letter.stored().appendTimeMs();
  }

  private @Nullable Topic topicOf(DeadLetter letter) {
    Topic topic = topics.get(letter.source().getTopic());
    return topic != null && letter.source().getPartition() < topic.getPartitions() ? topic : null;
  }

  private @Nullable String whyNoCopy(DeadLetter letter) {
    Topic topic = topicOf(letter);
    if (topic == null) {
      return "the group no longer has that partition";
    }
    if (TopicConfigs.isCompacted(topic.getConfig())) {
      return "a copy would replace the key's newer value in that compacted topic";
    }
    return letter.copy() == null ? "it did not fit into its dead letter" : null;
  }

  /** All or none, so that a run after a failure produces no copy twice. */
  private void republish(TopicPartition source, List<DeadLetter> letters) {
    try (Transaction transaction =
        client.transaction(
            TransactionOptions.defaults().withOnly(source.getTopic(), source.getPartition()))) {
      letters.forEach(
          letter -> transaction.send(source.getTopic(), Objects.requireNonNull(letter.copy())));
      var _ = transaction.commit();
    }
  }
}
