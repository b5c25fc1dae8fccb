// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.testing.Hang;
import dev.almadia.client.QueueClient;
import dev.almadia.v1.QueueInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queue groups between two real brokers. Each test names its topic, group and mirror alike. */
@Tag("integration")
class MirroredQueuesTest {
  private static Site primary;
  private static Site standby;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    primary = new Site(folder.resolve("primary"));
    standby = new Site(folder.resolve("standby"));
  }

  @AfterAll
  static void stop() {
    standby.close();
    primary.close();
  }

  @Test
  void eachJobRunsOnceAcrossAFailoverAndBack() {
    mirrorAfterFirstJob("mail");
    standby.out("mirrors promote mail --all --force --skip 1000 --yes");
    standby.write("mail", "k:d", "k:e");
    assertThat(work(standby, "mail", 3)).containsExactly(1L, 2L, 1003L);

    standby.out("mirrors delete mail");
    primary.out("mirrors create mail --topics mail --adopt --from " + standby.kafka);
    primary.catchUp("mail");

    assertThat(work(primary, "mail", 1)).containsExactly(1004L);
  }

  @Test
  void aFailBackDoesNotRepeatJobsThatOnlyThePrimaryHasRun() {
    mirrorAfterFirstJob("stale");
    standby.out("mirrors promote stale --all --force --skip 1000 --yes");
    assertThat(work(primary, "stale", 1)).containsExactly(1L);

    standby.out("mirrors delete stale");
    primary.out("mirrors create stale --topics stale --adopt --from " + standby.kafka);
    primary.catchUp("stale");
    primary.catchUp("stale");

    assertThat(work(primary, "stale", 1)).containsExactly(2L);
  }

  @Test
  void anIdleQueueFollowsWithoutAlarmsUntilItsFirstLease() {
    mirrorAfterFirstJob("idle");
    QueueInfo idle = standby.client.admin().queues().get("idle").getQueues(0);
    assertThat(idle.getStats().getBacklog()).isEqualTo(2);
    assertThat(List.of(idle.getReady(), idle.getOldestDueAgeMs())).containsOnly(0L);

    standby.out("queues pause idle");
    assertThat(work(primary, "idle", 1)).containsExactly(1L);
    assertThat(standby.client.queue("idle", "idle").receive(1, Duration.ZERO).getRecordsList())
        .isEmpty();
    standby.catchUp("idle");
    assertThat(standby.client.admin().queues().get("idle").getConfig().getPaused()).isTrue();

    standby.out("queues resume idle");
    assertThat(work(standby, "idle", 1)).containsExactly(2L);
    primary.client.admin().queues().delete("idle");
    standby.catchUp("idle");
    assertThat(standby.client.admin().queues().get("idle").getQueues(0).getStats().getAccepted())
        .isEqualTo(1);
  }

  private static void mirrorAfterFirstJob(String name) {
    primary.out("topics create " + name + " --partitions 1");
    primary.out("queues create " + name + " --topic " + name);
    primary.write(name, "k:a", "k:b", "k:c");
    assertThat(work(primary, name, 1)).containsExactly(0L);
    standby.mirror(name, primary);
  }

  /** Accepts so many jobs, and returns their offsets. */
  private static List<Long> work(Site site, String name, int count) {
    QueueClient jobs = site.client.queue(name, name);
    List<Long> offsets = new ArrayList<>();
    Hang.await()
        .until(() -> {
          for (var job :
              jobs.receive(count - offsets.size(), Duration.ofSeconds(1)).getRecordsList()) {
            jobs.accept(job.getLease());
            offsets.add(job.getOffset());
          }
          return offsets.size() == count;
        });
    return offsets;
  }
}
