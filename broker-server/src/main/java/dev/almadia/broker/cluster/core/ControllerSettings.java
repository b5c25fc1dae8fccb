// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

/**
 * Settings of {@link ClusterController}.
 *
 * @param voterGoneMillis downtime after which a metadata voter is replaced
 * @param newcomerGoneMillis downtime after which the automatically chosen destination of an
 *     unfinished move is replaced
 * @param leadAfterMillis how long a broker must be connected before it gets its leaderships back
 * @param movesPerBrokerMax concurrent replica moves to one broker
 * @param handOversPerTurnMax leaders balanced in one turn
 * @param againMillis time after which a request without effect is repeated
 */
public record ControllerSettings(
    long voterGoneMillis,
    long newcomerGoneMillis,
    long leadAfterMillis,
    int movesPerBrokerMax,
    int handOversPerTurnMax,
    long againMillis) {
  public static final ControllerSettings DEFAULT =
      new ControllerSettings(300_000, 30_000, 60_000, 16, 4, 5_000);
}
