// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import static dev.almadia.history.Transaction.Verdict.ABORTED;
import static dev.almadia.history.Transaction.Verdict.COMMITTED;
import static dev.almadia.history.Transaction.Verdict.UNKNOWN;
import static dev.almadia.history.check.HandMadeTest.bad;
import static dev.almadia.history.check.HandMadeTest.ok;
import static dev.almadia.history.check.HistoryBuilder.P0;
import static dev.almadia.history.check.HistoryBuilder.P1;
import static dev.almadia.history.check.HistoryBuilder.seen;
import static dev.almadia.history.check.HistoryBuilder.v;

import dev.almadia.history.PartitionId;
import dev.almadia.history.Resolve;
import dev.almadia.history.Seen;
import dev.almadia.history.Transaction.Content;
import dev.almadia.history.Transaction.Identity;
import dev.almadia.history.Transaction.Kind;
import dev.almadia.history.Transaction.Part;
import dev.almadia.history.Transaction.Released;
import dev.almadia.history.Transaction.Step;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.history.check.HandMadeTest.Case;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The cases of {@link HandMadeTest} for transactions. */
final class TransactionCases {
  private static final Content BOTH = records(part(P0, 1), part(P1, 2));
  private static final Content OTHER = records(part(P0, 3), part(P1, 4));
  private static final Content PAIR = records(part(P0, 1, 2));

  private TransactionCases() {}

  static Stream<Case> all() {
    return Stream.of(torn(), sightings(), answers(), order(), positions(), fences(), chains())
        .flatMap(stream -> stream);
  }

  private static Stream<Case> torn() {
    Rule rule = Rule.TORN;
    return Stream.of(
        bad(rule, "all is missing", first(BOTH, COMMITTED).end(log())),
        bad(rule, "the other half was read", first(BOTH, UNKNOWN).end(P1, 0, 1, log(2)).end(log())),
        bad(
            rule,
            "it was not among the trimmed",
            first(BOTH, COMMITTED).ack(0, v(9)).trim(1).end(P0, 1, 1, log())),
        ok(rule, "trimmed unseen", first(BOTH, COMMITTED).trim(1).end(P0, 1, 1, log())),
        ok(rule, "no verdict and no record", first(BOTH, UNKNOWN).end(log()).end(P1, 0, 0, log())),
        ok(rule, "the other topic was deleted", first(BOTH, COMMITTED).end(log(1))));
  }

  private static Stream<Case> sightings() {
    return Stream.of(
        bad(Rule.ABORTED_READ, "never committed", staged().end(log(1, 2))),
        bad(
            Rule.ABORTED_READ,
            "before the commit",
            staged().fetch(0, log(1, 2)).decides("a", PAIR, COMMITTED)),
        bad(
            Rule.ABORTED_READ,
            "its receipt was left out",
            staged().decides("a", records(part(P0, 1)), COMMITTED).end(log(1, 2))),
        ok(
            Rule.ABORTED_READ,
            "the answer was lost",
            staged().decides("a", PAIR, UNKNOWN).end(log(1, 2))),
        bad(Rule.PHANTOM, "staged elsewhere", staged().end(P1, 0, 1, log(1))),
        bad(
            Rule.SPLIT_TRANSACTION,
            "a record between",
            first(PAIR, COMMITTED).unknown(v(9)).end(log(1, 9, 2))),
        bad(Rule.SPLIT_TRANSACTION, "reversed", first(PAIR, COMMITTED).end(log(2, 1))),
        ok(
            Rule.SPLIT_TRANSACTION,
            "a record before",
            first(PAIR, COMMITTED).unknown(v(9)).end(log(9, 1, 2))),
        bad(Rule.RELEASED_TWICE, "two copies", first(PAIR, COMMITTED).end(log(1, 2, 1, 2))),
        ok(
            Rule.RELEASED_TWICE,
            "two commits",
            first(PAIR, COMMITTED).decides("a", PAIR, COMMITTED).end(log(1, 2))));
  }

  private static Stream<Case> answers() {
    Resolve.Question latest = Resolve.Question.LATEST;
    return Stream.of(
        bad(Rule.WRONG_VERDICT, "expired and there", first(PAIR, ABORTED).end(log(1, 2))),
        bad(Rule.WRONG_VERDICT, "two verdicts", first(PAIR, COMMITTED).decides("a", PAIR, ABORTED)),
        ok(
            Rule.WRONG_VERDICT,
            "a doubt is settled",
            first(PAIR, UNKNOWN).decides("a", PAIR, ABORTED).end(log())),
        bad(
            Rule.NOT_READABLE,
            "another offset",
            first(PAIR, COMMITTED, new Released(P0, 1)).end(log(1, 2))),
        bad(
            Rule.NOT_READABLE,
            "released later",
            first(PAIR, COMMITTED, new Released(P0, -1)).resolve(latest, 0).end(log(1, 2))),
        ok(Rule.NOT_READABLE, "pending", first(PAIR, COMMITTED).resolve(latest, 0).end(log(1, 2))));
  }

  private static Stream<Case> order() {
    Rule rule = Rule.WRONG_ORDER;
    return Stream.of(
        bad(
            rule,
            "overtaken",
            first(BOTH, COMMITTED).decides("b", OTHER, COMMITTED).end(log(3, 1))),
        bad(
            rule,
            "two orders",
            first(BOTH, UNKNOWN)
                .decides("b", OTHER, COMMITTED)
                .end(log(3, 1))
                .end(P1, 0, 2, log(2, 4))),
        ok(
            rule,
            "a late commit",
            first(BOTH, UNKNOWN)
                .decides("b", OTHER, COMMITTED)
                .end(log(3, 1))
                .end(P1, 0, 2, log(4, 2))),
        ok(
            rule,
            "two deciding logs",
            first(BOTH, COMMITTED)
                .transaction(Kind.COMMIT, new Identity("b", 17, "", 0), OTHER)
                .end(log(3, 1))
                .end(P1, 0, 2, log(2, 4))));
  }

  private static Stream<Case> positions() {
    Identity app = Identity.ofOwner("app", 0);
    Content five = step(0, 5);
    return Stream.of(
        bad(
            Rule.OFFSETS_WITHOUT_RECORDS,
            "refused",
            first(five, ABORTED).transaction(Kind.RESUME, app, step(5, 5))),
        bad(
            Rule.OFFSETS_WITHOUT_RECORDS,
            "a gap",
            first(five, ABORTED).decides("b", step(5, 7), COMMITTED)),
        ok(
            Rule.OFFSETS_WITHOUT_RECORDS,
            "in doubt",
            first(five, UNKNOWN).transaction(Kind.RESUME, app, step(5, 5))),
        ok(Rule.OFFSETS_WITHOUT_RECORDS, "trimmed input", first(step(5, 7), COMMITTED).trim(5)),
        bad(
            Rule.RECORDS_WITHOUT_OFFSETS,
            "not moved",
            first(five, COMMITTED).transaction(Kind.RESUME, app, step(0, 0))),
        ok(
            Rule.RECORDS_WITHOUT_OFFSETS,
            "a deleted group",
            first(five, COMMITTED)
                .transaction(Kind.FORGET, app, Content.NONE)
                .transaction(Kind.RESUME, app, step(0, 0))),
        bad(
            Rule.PROCESSED_TWICE,
            "an overlap",
            first(five, COMMITTED).decides("b", step(4, 7), COMMITTED)),
        ok(
            Rule.PROCESSED_TWICE,
            "again after an abort",
            first(five, ABORTED).decides("b", five, COMMITTED)));
  }

  private static Stream<Case> fences() {
    Rule rule = Rule.COMMIT_AFTER_FENCE;
    Identity next = Identity.ofOwner("app", 2);
    return Stream.of(
        bad(
            rule,
            "sent after it",
            staged().transaction(Kind.RESUME, next, Content.NONE).decides("a", PAIR, COMMITTED)),
        ok(
            rule,
            "repeated after it",
            first(PAIR, UNKNOWN)
                .transaction(Kind.RESUME, next, Content.NONE)
                .decides("a", PAIR, COMMITTED)));
  }

  private static Stream<Case> chains() {
    Rule rule = Rule.BROKEN_CHAIN;
    Content next = new Content(OTHER.parts(), List.of(), "a");
    return Stream.of(
        bad(rule, "after an aborted one", first(BOTH, ABORTED).decides("b", next, COMMITTED)),
        bad(rule, "after an open one", staged().decides("b", next, COMMITTED)),
        bad(
            Rule.WRONG_ORDER,
            "against the chain",
            first(BOTH, UNKNOWN).decides("b", next, COMMITTED).end(log(3, 1))),
        ok(
            rule,
            "after one in doubt",
            first(BOTH, UNKNOWN).decides("b", next, COMMITTED).end(log(1, 3))));
  }

  private static HistoryBuilder staged() {
    return new HistoryBuilder().transaction(Kind.STAGE, new Identity("a", 16, "app", 1), PAIR);
  }

  private static HistoryBuilder first(Content content, Verdict verdict, Released... released) {
    return new HistoryBuilder().decides("a", content, verdict, released);
  }

  private static Part part(PartitionId partition, long... values) {
    return new Part(partition, LongStream.of(values).mapToObj(HistoryBuilder::v).toList());
  }

  private static Content records(Part... parts) {
    return new Content(List.of(parts), List.of());
  }

  private static Content step(long from, long to) {
    return new Content(List.of(), List.of(new Step(P0, from, to)));
  }

  private static List<Seen> log(long... values) {
    return IntStream.range(0, values.length).mapToObj(at -> seen(at, v(values[at]))).toList();
  }
}
