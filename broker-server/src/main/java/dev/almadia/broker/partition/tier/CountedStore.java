// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;

/** Counts the calls and bytes of an object store, which determine its bill. */
record CountedStore(ObjectStore store, MeterRegistry meters) implements ObjectStore {
  private void count(String call) {
    Metric.OBJECT_REQUESTS.counter(meters, call).increment();
  }

  @Override
  public void create() {
    store.create();
  }

  @Override
  public void put(String key, Content content) {
    count("put");
    store.put(key, content);
    Metric.OBJECT_BYTES.counter(meters, "put").increment((double) content.bytes());
  }

  @Override
  public byte[] get(String key, long position, int length) {
    return get(key, position, length, () -> {});
  }

  @Override
  public byte[] get(String key, long position, int length, Runnable onBytes) {
    count("get");
    byte[] bytes = store.get(key, position, length, onBytes);
    Metric.OBJECT_BYTES.counter(meters, "get").increment(length);
    return bytes;
  }

  @Override
  public void copy(String fromKey, String toKey) {
    count("copy");
    store.copy(fromKey, toKey);
  }

  @Override
  public List<Item> list(String folder) {
    count("list");
    return store.list(folder);
  }

  @Override
  public void delete(String key) {
    count("delete");
    store.delete(key);
  }
}
