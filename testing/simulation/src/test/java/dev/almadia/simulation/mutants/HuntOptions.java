// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The command line of {@code tools/hunt}. Immutable.
 *
 * @param mutants the bugs to hunt, at least one
 * @param seedsMax seeds to try for each
 * @param triesUnfound whether bugs that are listed as not found are searched for too
 * @param records whether the seed that finds a bug is written into its file
 */
record HuntOptions(List<Mutant> mutants, long seedsMax, boolean triesUnfound, boolean records) {
  /** The rarest bugs have taken a few hundred seeds. */
  private static final long SEEDS_DEFAULT = 2_000;

  private static final Pattern SHARD = Pattern.compile("([1-9][0-9]{0,3})/([1-9][0-9]{0,3})");

  /**
   * Reads the arguments.
   *
   * @throws IllegalArgumentException with one line
   */
  static HuntOptions parse(List<String> args) {
    List<Mutant> named = new ArrayList<>();
    String shard = "1/1";
    String seeds = null;
    boolean records = false;
    for (Iterator<String> rest = args.iterator(); rest.hasNext(); ) {
      String arg = rest.next();
      switch (arg) {
        case "--shard" -> shard = rest.hasNext() ? rest.next() : "";
        case "--seeds" -> seeds = rest.hasNext() ? rest.next() : "";
        case "--record" -> records = true;
        default -> named.add(Catalogue.named(arg));
      }
    }
    if (seeds != null && !seeds.matches("[1-9][0-9]{0,8}")) {
      throw new IllegalArgumentException("--seeds takes a positive number");
    }
    List<Mutant> mutants = shardOf(named.isEmpty() ? Catalogue.all() : named, shard);
    long seedsMax = seeds == null ? SEEDS_DEFAULT : Long.parseLong(seeds);
    return new HuntOptions(mutants, seedsMax, seeds != null, records);
  }

  private static List<Mutant> shardOf(List<Mutant> all, String shard) {
    Matcher parts = SHARD.matcher(shard);
    int number = parts.matches() ? Integer.parseInt(parts.group(1)) : 0;
    int count = number == 0 ? 0 : Integer.parseInt(parts.group(2));
    if (number == 0 || number > Math.min(count, all.size())) {
      throw new IllegalArgumentException("--shard takes I/N, with I from 1 to N and a bug for it");
    }
    return IntStream.range(0, all.size())
        .filter(place -> place % count == number - 1)
        .mapToObj(all::get)
        .toList();
  }
}
