// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Caller;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.v1.ApiKey;
import java.security.MessageDigest;
import java.util.List;

/**
 * An API key in the metadata.
 *
 * @param id the id in its token
 * @param name its name
 * @param sha256 the hash of its token
 * @param createTimeMs when it was created
 * @param expireTimeMs when it expires; {@link Caller#NEVER} if it does not
 */
public record StoredKey(
    String id, String name, ByteString sha256, long createTimeMs, long expireTimeMs) {
  static StoredKey of(HashedApiKey hashed) {
    ApiKey key = hashed.getKey();
    long expireTimeMs = key.getExpireTimeMs() == 0 ? Caller.NEVER : key.getExpireTimeMs();
    return new StoredKey(
        key.getId(), key.getName(), hashed.getSha256(), key.getCreateTimeMs(), expireTimeMs);
  }

  /** Whether this is the key's token. Compares in constant time, and ignores the expiry. */
  public boolean matches(String token) {
    return MessageDigest.isEqual(sha256.toByteArray(), ApiTokens.hash(token).toByteArray());
  }

  /** The caller that its token authenticates. */
  public Caller caller() {
    return new Caller(Caller.Kind.API_KEY, Principals.ofKey(name), List.of(), id, expireTimeMs);
  }

  /** The key as the API shows it, without its hash. */
  public ApiKey toProto() {
    return ApiKey.newBuilder()
        .setName(name)
        .setId(id)
        .setCreateTimeMs(createTimeMs)
        .setExpireTimeMs(expireTimeMs == Caller.NEVER ? 0 : expireTimeMs)
        .build();
  }

  @Override
  public String toString() {
    return id;
  }
}
