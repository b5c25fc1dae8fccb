// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import java.io.IOException;

/** A command that needs only the admin API, and checks nothing before it connects. */
public abstract class AdminCommand extends ClientCommand {
  @Override
  public final Integer call() throws IOException, InterruptedException {
    try (AlmadiaClient client = global.connect()) {
      return run(client.admin());
    }
  }

  /** Returns the exit code. */
  protected abstract int run(Admin admin) throws IOException, InterruptedException;
}
