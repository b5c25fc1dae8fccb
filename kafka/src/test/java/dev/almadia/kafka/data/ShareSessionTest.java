// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ShareSessionTest {
  private final FairShares room = new FairShares(2 * 100 * ShareSession.ENTRY_BYTES);
  private final AtomicLong nowNanos = new AtomicLong();
  private final ShareSessions sessions = new ShareSessions(room, nowNanos::get);
  private final ShareSessions.Key key = new ShareSessions.Key("ann", "g", "m");
  private final ShareSessions.Opener opener = new ShareSessions.Opener();
  private final ShareSession session = sessions.open(key, opener).session();

  private void hold(int count) {
    session.keep(
        IntStream.range(0, count)
            .mapToObj(
                offset -> new ShareSession.Held(new ShareSession.Place("t", 1, 0, offset), "", 0))
            .toList(),
        30_000);
  }

  @Test
  void aSessionThatFillsTheBrokerLeavesOthersAFloor() {
    hold(100);

    assertThat(session.roomForLeases()).isZero();
    assertThat(new ShareSession(key, room, nowNanos::get).roomForLeases()).isEqualTo(16);
    var ofBob = new ShareSessions.Key("bob", "g", "m");
    assertThat(new ShareSession(ofBob, room, nowNanos::get).roomForLeases()).isEqualTo(50);
    assertThat(session.close()).hasSize(100);
    assertThat(room.used()).isZero();
  }

  @Test
  void leasesAreForgottenAMinuteAfterTheirEnd() {
    hold(60);

    nowNanos.set(TimeUnit.SECONDS.toNanos(89));
    assertThat(session.roomForLeases()).isEqualTo(40);
    nowNanos.set(TimeUnit.SECONDS.toNanos(91));
    assertThat(session.roomForLeases()).isEqualTo(100);
  }

  @Test
  void partitionsBeyondTheRoomAreRefused() {
    var request = new ShareFetchRequestData();
    var topic = new ShareFetchRequestData.FetchTopic();
    request.topics().add(topic);
    for (int number = 0; number <= 100; number++) {
      topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(number));
      assertThat(session.update(session.opening(), request)).isEqualTo(number < 100);
    }
  }

  @Test
  void aHeapOfOneGibHoldsTheStatedPartitionsAndLeases() {
    var heap = new BrokerConfig.Memory(0, 0, 0, 0, 0, 1, 1L << 30, Map.of());
    ShareSession full =
        new ShareSessions(new MemoryBounds(1, heap).of(Bound.CALLS), nowNanos::get)
            .open(key, opener)
            .session();
    var request = new ShareFetchRequestData();
    var topic = new ShareFetchRequestData.FetchTopic();
    request.topics().add(topic);
    for (int number = 0; number < 20_000; number++) {
      topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(number));
    }

    assertThat(full.update(full.opening(), request)).isTrue();
    assertThat(full.roomForLeases()).isEqualTo(20_000);
  }

  @Test
  void anEpochCountsOnce() {
    sessions.advance(key, 1);
    assertThatThrownBy(() -> sessions.advance(key, 1))
        .isSameAs(Errors.INVALID_SHARE_SESSION_EPOCH.exception());
  }

  @Test
  void anotherGroupOrPrincipalCannotUseOrReplaceTheSession() {
    hold(3);
    for (var other :
        List.of(
            new ShareSessions.Key("ann", "other", "m"), new ShareSessions.Key("bob", "g", "m"))) {
      assertThatThrownBy(() -> sessions.advance(other, 1))
          .isSameAs(Errors.SHARE_SESSION_NOT_FOUND.exception());
      assertThat(sessions.open(other, new ShareSessions.Opener()).session().close()).isEmpty();
    }
    assertThat(sessions.advance(key, 1).session().close()).hasSize(3);
  }

  @Test
  void aSessionThatIsOpenedAgainKeepsItsLeasesAndOutlastsWhatCameBefore() {
    hold(3);
    int before = session.opening();
    var next = new ShareSessions.Opener();
    sessions.open(key, next);

    assertThat(sessions.closeAll(opener)).isEmpty();
    assertThat(sessions.close(session, before)).isEmpty();
    assertThat(session.maybeHold(before, null, List.of(), 0)).isFalse();
    assertThat(sessions.closeAll(next).get(key)).hasSize(3);
    assertThat(room.used()).isZero();
  }

  @Test
  void furtherSessionsOfAConnectionNeedRoom() {
    assertThat(
            IntStream.range(0, 20)
                .mapToObj(i -> sessions.open(new ShareSessions.Key("ann", "g", "m" + i), opener)))
        .filteredOn(one -> one != null)
        .hasSize(10);
    sessions.closeAll(opener);
    assertThat(room.used()).isZero();
  }

  @Test
  void aRequestFromBeforeANewOpeningNeitherChangesNorClosesTheSession() {
    ShareSessions.Admitted overtaken = sessions.advance(key, ShareSession.FINAL_EPOCH);
    sessions.open(key, new ShareSessions.Opener());
    var request = new ShareFetchRequestData();
    var topic = new ShareFetchRequestData.FetchTopic();
    topic.partitions().add(new ShareFetchRequestData.FetchPartition());
    request.topics().add(topic);

    assertThat(session.update(overtaken.opening(), request)).isTrue();
    assertThat(sessions.close(session, overtaken.opening())).isEmpty();

    assertThat(session.topics()).isEmpty();
    assertThat(session.isClosed()).isFalse();
  }
}
