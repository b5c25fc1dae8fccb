// SPDX-License-Identifier: Apache-2.0
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** Orders in JSON. Their names repeat and their values are random, so they compress as events do. */
final class Orders {
  private static final List<String> STATES = List.of("placed", "paid", "shipped", "returned");
  private static final List<String> CITIES = List.of("Madrid", "Leeds", "Lyon", "Porto", "Turin");
  private static final String HEAD =
      """
      {"id":"%s","time":%d,"customer":"customer-%d","status":"%s","city":"%s","items":[\
      """;
  private static final String ITEM =
      """
      {"sku":"SKU-%d","quantity":%d,"cents":%d,"warehouse":"%s"}\
      """;

  private Orders() {}

  /** An order with as many items as fit. Spaces fill the rest, so that it has the exact size. */
  static byte[] next(Random random, int bytes) {
    StringBuilder order = new StringBuilder(head(random)).append(item(random));
    for (String item = item(random);
        order.length() + item.length() + ",]}".length() <= bytes;
        item = item(random)) {
      order.append(',').append(item);
    }
    order.append("]}").repeat(' ', bytes - order.length());
    return order.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static String head(Random random) {
    return HEAD.formatted(
        new UUID(random.nextLong(), random.nextLong()),
        1_800_000_000_000L + random.nextInt(60_000),
        random.nextInt(1_000_000),
        oneOf(STATES, random),
        oneOf(CITIES, random));
  }

  private static String item(Random random) {
    return ITEM.formatted(
        random.nextInt(100_000), random.nextInt(1, 9), random.nextInt(20_000), oneOf(CITIES, random));
  }

  private static String oneOf(List<String> words, Random random) {
    return words.get(random.nextInt(words.size()));
  }
}
