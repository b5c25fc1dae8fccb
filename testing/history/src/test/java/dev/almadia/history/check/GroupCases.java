// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import static dev.almadia.history.check.HandMadeTest.bad;
import static dev.almadia.history.check.HandMadeTest.ok;
import static dev.almadia.history.check.HistoryBuilder.same;

import dev.almadia.history.check.HandMadeTest.Case;
import java.util.stream.Stream;

/** Histories of consumer groups for {@link HandMadeTest}: clients 2 and 3 are members. */
final class GroupCases {
  private GroupCases() {}

  static Stream<Case> all() {
    return Stream.of(owners(), lost(), unfounded(), leftOut(), again()).flatMap(stream -> stream);
  }

  private static HistoryBuilder member() {
    return new HistoryBuilder().client(2).owns(1, 0);
  }

  private static Stream<Case> owners() {
    Rule rule = Rule.TWO_OWNERS;
    return Stream.of(
        bad(rule, "both commit", member().client(3).owns(2, 0).client(2).commits(1, 0)),
        bad(rule, "who had it before a reset commits", member().resets(2).commits(1, 5)),
        ok(rule, "who gets it after a reset", member().resets(2).owns(2, 2).commits(2, 5)),
        ok(
            rule,
            "on its way when the next one was told",
            member().at(100, 200).commits(1, 0).client(3).at(110, 120).owns(2, 0)),
        ok(rule, "refused", member().client(3).owns(2, 0).client(2).triesToCommit(1, 0)),
        ok(rule, "the next one commits", member().client(3).owns(2, 0).commits(2, 0)));
  }

  private static Stream<Case> lost() {
    Rule rule = Rule.LOST_COMMIT;
    HistoryBuilder early =
        member().at(100, 200).commits(1, 5).client(3).at(110, 120).owns(2, 0).commits(2, 5);
    return Stream.of(
        bad(rule, "it went back", member().commits(1, 5).committedIs(4)),
        bad(rule, "it is gone", member().commits(1, 5).committedIs(-1)),
        bad(rule, "where the group begins is gone", member().committedIs(-1)),
        bad(rule, "the next member begins before it", member().commits(1, 5).owns(2, 4)),
        bad(rule, "told to the next member before it was acknowledged", early),
        bad(
            rule,
            "behind a reset",
            member().commits(1, 5).resets(2).owns(2, 2).commits(2, 5).committedIs(3)),
        ok(rule, "it was reset", member().commits(1, 5).resets(2).committedIs(2)),
        ok(
            rule,
            "a reset without an answer came late",
            member().never().triesToReset(2).commits(1, 5).committedIs(2)),
        ok(rule, "nobody was told", member().triesToCommit(1, 5).committedIs(0)),
        ok(
            rule,
            "committed while it was asked",
            member().at(100, 200).commits(1, 5).at(110, 120).committedIs(0)));
  }

  private static Stream<Case> unfounded() {
    Rule rule = Rule.UNFOUNDED_COMMIT;
    return Stream.of(
        bad(rule, "nobody committed", member().committedIs(3)),
        bad(rule, "more than was committed", member().commits(1, 3).client(3).owns(2, 4)),
        ok(rule, "without an answer", member().never().triesToCommit(1, 3).client(3).owns(2, 3)),
        ok(
            rule,
            "the group begins there",
            new HistoryBuilder().client(2).owns(1, 7).committedIs(7)),
        ok(rule, "it was reset", member().resets(9).committedIs(9)),
        ok(
            rule,
            "the broker commits by itself",
            new HistoryBuilder().atMostOnce().client(2).owns(1, 0).committedIs(3)));
  }

  private static Stream<Case> leftOut() {
    Rule rule = Rule.LEFT_OUT;
    HistoryBuilder between =
        new HistoryBuilder()
            .acks(0, 3)
            .client(2)
            .owns(1, 0)
            .poll(0, same(0, 1))
            .commits(1, 2)
            .client(3)
            .owns(2, 2)
            .poll(2, same(2, 3));
    HistoryBuilder before =
        new HistoryBuilder().acks(0, 3).client(2).owns(1, 2).poll(2, same(2, 3)).commits(1, 3);
    HistoryBuilder reset =
        new HistoryBuilder().acks(0, 3).client(2).owns(1, 0).resets(3).committedIs(3);
    HistoryBuilder open =
        new HistoryBuilder().acks(0, 3).client(2).owns(1, 0).poll(0, same(0, 1)).commits(1, 1);
    return Stream.of(
        bad(rule, "between two members", between.end(same(0, 3))),
        bad(rule, "the group began too late", before.end(same(0, 3))),
        ok(rule, "the group was told to pass over it", reset.end(same(0, 3))),
        ok(rule, "the group is not there yet", open.end(same(0, 3))),
        ok(
            rule,
            "it was removed before",
            new HistoryBuilder()
                .acks(0, 3)
                .trim(2)
                .client(2)
                .owns(1, 2)
                .poll(2, same(2, 3))
                .commits(1, 3)
                .end(same(2, 3))));
  }

  private static Stream<Case> again() {
    Rule rule = Rule.DELIVERED_AGAIN;
    return Stream.of(
        bad(rule, "to the next member", twice(new HistoryBuilder().atMostOnce(), 1)),
        ok(rule, "the next one goes on", twice(new HistoryBuilder().atMostOnce(), 2)),
        ok(rule, "at least once", twice(new HistoryBuilder(), 1)));
  }

  private static HistoryBuilder twice(HistoryBuilder story, long secondStart) {
    return story
        .acks(0, 3)
        .client(2)
        .owns(1, 0)
        .poll(0, same(0, 2))
        .client(3)
        .owns(2, 0)
        .poll(secondStart, same(secondStart, 3));
  }
}
