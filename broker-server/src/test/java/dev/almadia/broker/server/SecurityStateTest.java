// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.storage.DataDirectory;
import dev.almadia.v1.SecurityMode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mode that a broker acts on before, during and after the replay of its metadata. */
class SecurityStateTest {
  private static final MetadataImage OPEN = Images.formed(1);
  private static final MetadataImage ENFORCED = withMode(OPEN, SecurityMode.SECURITY_MODE_ENFORCED);

  @TempDir Path folder;
  private DataDirectory directory;
  private MetadataImage replayed;

  @BeforeEach
  void open() {
    directory = DataDirectory.open(folder, 1);
  }

  @AfterEach
  void close() {
    directory.close();
  }

  private static MetadataImage withMode(MetadataImage image, SecurityMode mode) {
    return change(image, ChangeAccess.newBuilder().setMode(mode));
  }

  private static MetadataImage change(MetadataImage image, ChangeAccess.Builder change) {
    return Images.apply(image, MetadataCommand.newBuilder().setChangeAccess(change).build());
  }

  private BrokerConfig config(Map<String, String> more) throws Exception {
    Map<String, String> settings = new HashMap<>(more);
    settings.putAll(
        Map.of("broker-id", "1", "data", folder.toString(), "initial-brokers", "1=127.0.0.1:9401"));
    return ConfigLoader.load(null, settings);
  }

  private SecurityState start(Map<String, String> more) throws Exception {
    BrokerConfig config = config(more);
    replayed = null;
    SecurityState.checkStart(config, new DirectoryIdentity(directory));
    return new SecurityState(
        config, new DirectoryIdentity(directory), BrokerTls.NONE, () -> replayed);
  }

  private boolean isEnforcedAt(SecurityState state, MetadataImage image) {
    replayed = image;
    state.turn();
    return state.isEnforced();
  }

  @Test
  void aNewBrokerWithCertificatesEnforcesEvenAfterACrashWhileItForms() throws Exception {
    assertThat(start(Map.of("certs", "c")).isEnforced()).isTrue();
    assertThat(start(Map.of("certs", "c", "insecure", "true")).isEnforced()).isFalse();
    start(Map.of("certs", "c"));
    directory.setFormedWith(new TreeMap<>(Map.of(1, "i1")));

    assertThat(isEnforcedAt(start(Map.of("certs", "c")), Images.brokers(1))).isTrue();
  }

  @Test
  void olderMetadataNeverWeakensWhatTheDirectoryKnows() throws Exception {
    directory.setClusterId("c");
    String fingerprint = "a".repeat(64);
    MetadataImage refusing =
        change(ENFORCED, ChangeAccess.newBuilder().addRefuseFingerprints(fingerprint));
    SecurityState first = start(Map.of("certs", "c"));
    assertThat(first.isEnforced()).isFalse();
    assertThat(isEnforcedAt(first, ENFORCED)).isTrue();
    assertThat(isEnforcedAt(first, refusing)).isTrue();

    SecurityState second = start(Map.of("certs", "c", "insecure", "true"));
    assertThat(isEnforcedAt(second, OPEN)).isTrue();
    assertThat(isEnforcedAt(second, ENFORCED)).isTrue();
    assertThat(second.peerPolicy().refused()).containsExactly(fingerprint);

    assertThat(isEnforcedAt(second, withMode(refusing, SecurityMode.SECURITY_MODE_OBSERVE)))
        .isFalse();
    assertThat(start(Map.of()).isEnforced()).isFalse();
  }

  @Test
  void aBrokerRestartsInTheModeToWhichAnAdministratorHasLoweredItsCluster() throws Exception {
    directory.setClusterId("c");
    BrokerConfig config = config(Map.of("certs", "c", "listen", "broker.test:9400"));
    SecurityState state = start(Map.of("certs", "c", "insecure", "true"));
    assertThat(isEnforcedAt(state, OPEN)).isFalse();
    assertThatThrownBy(() -> StartRules.check(config)).hasMessageContaining("set insecure");

    assertThat(isEnforcedAt(state, ENFORCED)).isTrue();
    assertThat(isEnforcedAt(state, withMode(ENFORCED, SecurityMode.SECURITY_MODE_OBSERVE)))
        .isFalse();

    assertThat(StartRules.check(config)).isTrue();
    assertThatThrownBy(() -> StartRules.check(config(Map.of("listen", "broker.test:9400"))))
        .hasMessageContaining("set insecure");
  }

  @Test
  void aLostListOfRefusedCertificatesDoesNotCountAsEmpty() throws Exception {
    directory.keepNote("refused", new byte[0]);
    assertThat(start(Map.of("certs", "c")).peerPolicy().refused()).isEmpty();

    directory.keepNote("refused", new byte[1]);
    assertThatThrownBy(() -> start(Map.of("certs", "c")))
        .hasMessageContaining("almadia-refused.note");
  }

  @Test
  void aBrokerBeyondLoopbackIsOpenUnlessEnforcedOrMeantToBe() throws Exception {
    assertThat(start(Map.of("http-listen", "0.0.0.0:9402")).isOpenToNetwork()).isTrue();
    assertThat(start(Map.of("listen", "broker.test:9400")).isOpenToNetwork()).isTrue();
    assertThat(start(Map.of("listen", "broker.test:9400", "insecure", "true")).isOpenToNetwork())
        .isFalse();
    assertThat(start(Map.of("listen", "broker.test:9400", "certs", "c")).isOpenToNetwork())
        .isFalse();
  }
}
