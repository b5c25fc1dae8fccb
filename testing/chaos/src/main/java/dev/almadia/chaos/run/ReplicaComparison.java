// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.ReplicaDigest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Asks the brokers to compare all replicas entry by entry, and to check uploaded objects, after
 * writes have stopped.
 */
final class ReplicaComparison {
  private static final Duration CALL = Duration.ofSeconds(10);

  /** A replica that starts again reads its log first. */
  private static final int ATTEMPTS = 30;

  private static final long PAUSE_MILLIS = 1_000;

  private final Admin admin;

  /** Once a partition has used all attempts, the episode is broken, and the others get one each. */
  private int attemptsMax = ATTEMPTS;

  ReplicaComparison(Admin admin) {
    this.admin = admin;
  }

  /** Broken promises of all topics whose names begin so, one line each. */
  List<String> of(String prefix) throws InterruptedException {
    List<String> lines = new ArrayList<>();
    for (Topic topic : admin.listTopics(prefix)) {
      for (int number = 0; number < topic.getPartitions(); number++) {
        String problem = problemOf(topic.getTopic(), number);
        if (!problem.isEmpty()) {
          lines.add(topic.getTopic() + "/" + number + ": " + problem);
        }
      }
    }
    return lines;
  }

  private String problemOf(String topic, int partition) throws InterruptedException {
    VerifyPartitionRequest request =
        VerifyPartitionRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setReadsObjects(true)
            .build();
    String problem = "";
    for (int attempt = 1; attempt <= attemptsMax; attempt++) {
      try {
        VerifyPartitionResponse answer = admin.verifyPartition(request, CALL);
        if (answer.getEqual()) {
          return "";
        }
        if (answer.getFirstDifferenceIndex() > 0) {
          return "replicas differ (G2): at offset " + answer.getFirstDifferenceOffset();
        }
        problem = "not all replicas answer (G11): " + failuresOf(answer);
      } catch (AlmadiaException e) {
        problem = "replicas cannot be compared (G11): " + e.getMessage();
      }
      Thread.sleep(PAUSE_MILLIS);
    }
    attemptsMax = 1;
    return problem;
  }

  private static String failuresOf(VerifyPartitionResponse answer) {
    List<String> failures = new ArrayList<>();
    for (ReplicaDigest replica : answer.getReplicasList()) {
      if (replica.hasFailure()) {
        failures.add("broker " + replica.getBrokerId() + ": " + replica.getFailure().getMessage());
      }
    }
    return String.join("; ", failures);
  }
}
