// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.VerifyMirrorRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks a mirror's "complete" against {@link TopicComparison}. Under faults, a complete copy has
 * no difference that is due. On a healed cluster with a quiet source, both must come to agree.
 */
final class CompletenessCheck {
  /** The stated lag of a complete copy, and a second for the differences between clocks. */
  private static final long LAG_MS = 6_000;

  private final CopySite site;
  private final String mirror;
  private final Set<CopyLedger> verifying = new HashSet<>();
  private String latest = "no answer";
  private String refusal = "none";

  /** Both verdicts on some topics. */
  private record Verdicts(boolean isComplete, List<TopicComparison.Difference> differences) {
    /**
     * A difference that passes by itself is waited out, so that the verdict must change with it.
     */
    boolean agree() {
      return isComplete
          ? differences.isEmpty()
          : differences.stream().anyMatch(TopicComparison.Difference::lasts);
    }
  }

  CompletenessCheck(CopySite site, String mirror) {
    this.site = site;
    this.mirror = mirror;
  }

  /** Asks for one topic, or for the whole mirror. */
  void sample() {
    SimRandom random = site.caller.random();
    ask(random.chance(0.3) ? List.of() : List.of(random.pick(site.source.names())), verdicts -> {});
  }

  /** Waits for agreement on each topic that is not promoted. Returns false after a violation. */
  boolean settle() {
    Set<String> open = new TreeSet<>(site.source.names());
    return site.await(
        "\"complete\" comes to agree with a comparison of both sides",
        () -> {
          open.removeIf(this::isPromoted);
          for (String topic : open) {
            ask(
                List.of(topic),
                verdicts -> {
                  if (verdicts.agree() && open.remove(topic)) {
                    site.world
                        .counts()
                        .add("healed copy", verdicts.isComplete ? "complete" : "incomplete");
                  }
                });
          }
        },
        open::isEmpty,
        () -> latest + "; last refusal: " + refusal);
  }

  private boolean isPromoted(String topic) {
    StoredMirror stored = site.cluster.image().mirrors().get(mirror);
    return stored == null || stored.getPromotedTopicsList().contains(topic);
  }

  private void ask(List<String> named, Consumer<Verdicts> judged) {
    verifyDoubts();
    long askedMs = site.source.clock.nowMs();
    MetadataImage before = site.cluster.image();
    var request =
        DescribeMirrorRequest.newBuilder().setMirror(mirror).addAllTopics(named).setFresh(true);
    site.call(
        MirrorServiceGrpc.getDescribeMirrorMethod(),
        request.build(),
        2 * CopySite.CALL_MILLIS,
        answer ->
            read(seen -> {
              List<String> topics = named.isEmpty() ? site.source.names() : named;
              if (topics.stream()
                  .allMatch(topic -> idOf(before, topic) == idOf(site.cluster.image(), topic))) {
                judged.accept(judge(answer.getCompleteness(), askedMs, topics, seen));
              }
            }),
        problem -> refusal = problem.toString());
  }

  /** Compares the partitions that may lack tombstones, as their note tells an operator to. */
  private void verifyDoubts() {
    for (CopyLedger copy : site.copies()) {
      if (copy.state.getOn() && copy.state.getMayLackTombstones() && verifying.add(copy)) {
        verify(copy, 0);
      }
    }
  }

  private void verify(CopyLedger copy, long fromOffset) {
    var request =
        VerifyMirrorRequest.newBuilder()
            .setMirror(mirror)
            .setTopic(copy.topic)
            .setPartition(copy.partition)
            .setFromOffset(fromOffset);
    site.call(
        MirrorServiceGrpc.getVerifyMirrorMethod(),
        request.build(),
        CopySite.CALL_MILLIS,
        page -> {
          if (page.getDifference().isEmpty() && page.getNextOffset() < page.getEndOffset()) {
            verify(copy, page.getNextOffset());
          } else {
            verifying.remove(copy);
            site.world
                .counts()
                .add("doubted copy", page.getDifference().isEmpty() ? "equal" : "different");
          }
        },
        problem -> verifying.remove(copy));
  }

  /** A topic that is copied anew has another id, and an earlier answer says nothing about it. */
  private static long idOf(MetadataImage image, String name) {
    TopicImage topic = image.topic(name);
    return topic == null ? 0 : topic.topicId();
  }

  private Verdicts judge(
      MirrorCompleteness said, long askedMs, List<String> topics, TopicComparison.Seen seen) {
    List<TopicComparison.Difference> differences = new ArrayList<>();
    for (String topic : topics) {
      if (!isPromoted(topic)) {
        differences.addAll(
            new TopicComparison(site, topic, LAG_MS)
                .run(
                    seen,
                    code ->
                        said.getGapsList().stream()
                            .anyMatch(
                                gap -> gap.getTopic().equals(topic) && code.isOf(gap.getNote()))));
      }
    }
    latest =
        "the comparison finds "
            + differences.stream().map(TopicComparison.Difference::text).toList()
            + ", and the mirror "
            + said.getGapsList().stream()
                .map(
                    gap -> gap.getKind() + " " + gap.getTopic() + ": " + gap.getNote().getMessage())
                .toList();
    site.world.counts().add("described copy", said.getComplete() ? "complete" : "incomplete");
    if (said.getComplete() && differences.stream().anyMatch(one -> one.dueMs() < askedMs)) {
      site.world.responseChecks().broken("G18", "a complete copy lacks nothing", latest);
    }
    return new Verdicts(said.getComplete(), differences);
  }

  /**
   * Checks a topic after its planned promotion. Its source must have been quiet since the request.
   */
  void checkPromoted(String topic) {
    ModelTopic original = site.source.topic(topic);
    boolean hadStaged = original.hasStaged;
    read(seen -> {
      if (original.equals(site.source.topic(topic))) {
        List<TopicComparison.Difference> differences =
            new TopicComparison(site, topic, 0).run(seen, code -> true);
        if (hadStaged || !differences.isEmpty()) {
          site.world
              .responseChecks()
              .broken(
                  "G18",
                  "a planned promotion lacks nothing",
                  hadStaged ? topic + " has an open transaction" : differences.get(0).text());
        }
      }
    });
  }

  /** Goes on only if all calls are answered. */
  private void read(Consumer<TopicComparison.Seen> next) {
    if (site.source.registry.versions.isEmpty()) {
      readGroups(groups -> next.accept(new TopicComparison.Seen(groups, List.of())));
      return;
    }
    site.call(
        SchemaServiceGrpc.getListSchemasMethod(),
        ListSchemasRequest.newBuilder().setIncludeText(true).build(),
        CopySite.CALL_MILLIS,
        listed ->
            readGroups(
                groups -> next.accept(new TopicComparison.Seen(groups, listed.getVersionsList()))));
  }

  private void readGroups(Consumer<Map<String, List<CommittedOffset>>> next) {
    Map<String, List<CommittedOffset>> groups = new TreeMap<>();
    for (String group : SourceModel.GROUPS) {
      Consumer<List<CommittedOffset>> take =
          offsets -> {
            groups.put(group, offsets);
            if (groups.size() == SourceModel.GROUPS.size()) {
              next.accept(groups);
            }
          };
      site.call(
          GroupServiceGrpc.getGetCommittedOffsetsMethod(),
          GetCommittedOffsetsRequest.newBuilder().setGroup(group).build(),
          CopySite.CALL_MILLIS,
          answer -> take.accept(answer.getOffsetsList()),
          problem -> {
            if (problem.is("GROUP_NOT_FOUND")) {
              take.accept(List.of());
            }
          });
    }
  }
}
