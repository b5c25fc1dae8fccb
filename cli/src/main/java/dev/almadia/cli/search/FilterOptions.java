// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.search;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.HeaderConverter;
import dev.almadia.client.Admin;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select records by their content. Filled in by picocli. */
public final class FilterOptions {
  private static final String FEATURE = "search";

  @Option(names = "--key", paramLabel = "TEXT", description = "Search for exactly this key")
  private @Nullable String key;

  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description = "Search for this text in keys, values and headers, in any case")
  private @Nullable String text;

  @Option(
      names = "--where",
      paramLabel = "CONDITION",
      description = "Search by the fields of JSON values, such as 'status = paid and total >= 100'")
  private @Nullable String where;

  @Option(
      names = "--key-prefix",
      paramLabel = "TEXT",
      description = "Only records whose key has this prefix; the brokers do the filtering")
  private String keyPrefix = "";

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      converter = HeaderConverter.class,
      description = "Only records with this header; repeatable")
  private List<Header> headers = new ArrayList<>();

  /** Whether --key, --search or --where is given. */
  public boolean isSearch() {
    return key != null || text != null || where != null;
  }

  /** Returns the conditions. The brokers check them. */
  public Filter toFilter() {
    if ("".equals(text) || (where != null && where.isBlank())) {
      throw CliException.usage("--search and --where must not be empty");
    }
    Filter.Builder builder =
        Filter.newBuilder()
            .setKeyPrefix(ByteString.copyFromUtf8(keyPrefix))
            .addAllHeaders(headers)
            .setText(Objects.requireNonNullElse(text, ""))
            .setWhere(Objects.requireNonNullElse(where, ""));
    if (key != null) {
      builder.setKey(ByteString.copyFromUtf8(key));
    }
    return builder.build();
  }

  /** An older broker would ignore the conditions, and send every record as a match. */
  public static void requireFeature(Admin admin) {
    if (!admin.serverInfo().getFeaturesList().contains(FEATURE)) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "this filter needs the feature '" + FEATURE + "'; finish the upgrade to 0.7.0");
    }
  }
}
