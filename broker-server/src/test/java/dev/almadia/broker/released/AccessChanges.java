// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.Binding;
import dev.almadia.v1.PrincipalQuota;

/** Changes of the security mode, roles, keys, quotas, passwords, ACLs and refused certificates. */
final class AccessChanges {
  private final CommandLog log;

  AccessChanges(CommandLog log) {
    this.log = log;
  }

  ChangeAccess.Builder any() {
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    for (int left = log.random.nextInt(4); left > 0; left--) {
      switch (log.random.nextInt(13)) {
        case 0 -> change.setModeValue(log.random.nextInt(4));
        case 1 -> change.addPutBindings(binding());
        case 2 -> change.addRemoveBindings(binding());
        case 3 -> change.addPutKeys(key());
        case 4 -> change.addRemoveKeyIds(keyId());
        case 5 -> change.addPutQuotas(quota());
        case 6 -> change.addRemoveQuotas(principal());
        case 7 -> change.addRefuseFingerprints(fingerprint());
        case 8 -> change.addPutPasswords(password());
        case 9 -> change.addRemovePasswords(password());
        case 10 -> change.addPutAcls(acl());
        case 11 -> change.addRemoveAcls(acl());
        default -> change.addAcceptFingerprints(fingerprint());
      }
    }
    return change;
  }

  String principal() {
    return log.oneOf("key:billing", "cn:ann", "*", "");
  }

  String fingerprint() {
    return log.oneOf("0a", "1b", "2c", "3d").repeat(32);
  }

  private String keyId() {
    return "id" + log.random.nextInt(9);
  }

  private Binding.Builder binding() {
    return Binding.newBuilder()
        .setPrincipal(principal())
        .setRoleValue(1 + log.random.nextInt(6))
        .addTopicPatterns(log.oneOf("*", "orders", "t*"))
        .addGroupPatterns(log.oneOf("*", "billing"))
        .addProducerPatterns(log.oneOf("*", "import"))
        .addSubjectPatterns(log.oneOf("*", "common/*"));
  }

  private HashedApiKey.Builder key() {
    byte[] hash = new byte[32];
    log.random.nextBytes(hash);
    return HashedApiKey.newBuilder()
        .setSha256(ByteString.copyFrom(hash))
        .setKey(
            ApiKey.newBuilder()
                .setId(keyId())
                .setName(log.oneOf("billing", "shop"))
                .setCreateTimeMs(log.timeMs())
                .setExpireTimeMs(log.oneOf(0L, log.timeMs() + 5_000)));
  }

  private StoredPassword.Builder password() {
    return StoredPassword.newBuilder()
        .setName(log.oneOf("alice", "bob", "billing"))
        .setMechanismValue(1 + log.random.nextInt(2))
        .setId(keyId())
        .setSalt(ByteString.copyFromUtf8("salt"))
        .setIterations(4_096)
        .setStoredKey(ByteString.copyFromUtf8("stored " + log.lastIndex()))
        .setServerKey(ByteString.copyFromUtf8("server"));
  }

  private Acl.Builder acl() {
    Acl.Builder acl =
        Acl.newBuilder()
            .setPrincipal(log.oneOf("User:alice", "User:key:alice", "User:CN=ann"))
            .setResourceType(log.oneOf("TOPIC", "GROUP", "TRANSACTIONAL_ID"))
            .setResourceName(log.oneOf("orders", "t"))
            .setPrefixed(log.random.nextBoolean())
            .setOperation(log.oneOf("ALL", "DESCRIBE"));
    if (log.random.nextBoolean()) {
      acl.setPrincipal(log.oneOf("User:alice", "User:*", "User:CN=ann,O=Example"))
          .setHost(log.oneOf("*", "192.0.2.7", "192.0.2.0/24"))
          .setDeny(log.random.nextBoolean());
    }
    return acl;
  }

  private PrincipalQuota.Builder quota() {
    return PrincipalQuota.newBuilder()
        .setPrincipal(principal())
        .setInBytesPerSecond(log.oneOf(0L, 1L << 20))
        .setOutBytesPerSecond(log.oneOf(0L, 1L << 30))
        .setRequestsPerSecond(log.random.nextInt(3))
        .setMaxConnections(log.random.nextInt(3))
        .setMaxCalls(log.random.nextInt(3))
        .setMaxTopics(log.random.nextInt(9))
        .setMaxPartitions(log.random.nextInt(30))
        .setInheritsDefault(log.random.nextBoolean());
  }
}
