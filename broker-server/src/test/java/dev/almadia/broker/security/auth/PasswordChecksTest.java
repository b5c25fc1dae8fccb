// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import static dev.almadia.broker.security.auth.AuthenticatorTest.outcome;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.internal.v1.ChangeAccess;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** While a test holds the lock of the checks, none of them finishes. */
class PasswordChecksTest {
  private AccessImage access = imageWith("right");
  private final PasswordChecks checks = new PasswordChecks(() -> access);

  @AfterEach
  void close() {
    checks.close();
  }

  @Test
  void aPasswordIsHashedOnceUntilItIsChangedOrDeleted() {
    assertThat(outcome(check("right"))).isEqualTo("key:ann");
    assertThat(outcome(check("wrong"))).isEqualTo("wrong_password");
    synchronized (checks) {
      assertThat(check("right")).isCompleted();
    }

    access = imageWith("new");
    assertThat(outcome(check("right"))).isEqualTo("wrong_password");
    assertThat(outcome(check("new"))).isEqualTo("key:ann");
    access = AccessImage.EMPTY;
    assertThat(outcome(check("new"))).isEqualTo("wrong_password");
  }

  @Test
  void anOutdatedPasswordTakesOnePlaceHoweverOftenItIsSent() {
    CompletableFuture<Caller> valid;
    synchronized (checks) {
      for (int i = 0; i < 300; i++) {
        assertThat(check("outdated")).isNotDone();
      }
      valid = check("right");
    }
    assertThat(outcome(valid)).isEqualTo("key:ann");
  }

  @Test
  void aFullQueueTellsAGuesserNothingAndServesOthers() {
    assertThat(outcome(check("right"))).isEqualTo("key:ann");
    synchronized (checks) {
      for (int i = 0; i < PasswordChecks.GUESSES_MAX; i++) {
        assertThat(check("guess" + i)).isNotDone();
      }

      assertThatThrownBy(() -> check("wrong")).hasMessageContaining("password checks");
      assertThatThrownBy(() -> check("right")).hasMessageContaining("password checks");
      assertThat(checks.check("bob", "right", "here")).isNotDone();
      assertThat(checks.check("ann", "right", "elsewhere")).isNotDone();
    }
  }

  private CompletableFuture<Caller> check(String password) {
    return checks.check("ann", password, "here");
  }

  private static AccessImage imageWith(String password) {
    var salted =
        Passwords.salt(password, Passwords.MECHANISMS.get(0), ByteString.copyFromUtf8("salt"), 1);
    return AccessImage.EMPTY.apply(
        1, ChangeAccess.newBuilder().addPutPasswords(Passwords.store("ann", "id", salted)).build());
  }
}
