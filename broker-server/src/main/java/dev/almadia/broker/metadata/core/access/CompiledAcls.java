// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import com.google.common.collect.Maps;
import dev.almadia.v1.Acl;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The ACLs of one principal, prepared for checks. Immutable.
 *
 * @param oldGrants what its ACLs of the old form allow beyond Kafka's meaning
 */
record CompiledAcls(
    List<Acl> source, Map<Effect, ByHost> effects, Map<OldAcls.Grant, NameSet> oldGrants) {
  static final CompiledAcls NONE = of(List.of());

  /** An operation that is allowed or denied. */
  record Effect(ResourceKind kind, AclOp operation, boolean isDeny) {}

  /** As in Kafka, a host that is no range is compared as text. */
  record ByHost(Map<String, NameSet> hosts, Map<AddressRange, NameSet> ranges) {
    static ByHost of(List<Acl> acls) {
      Map<String, List<Acl>> hosts = new HashMap<>();
      Map<AddressRange, List<Acl>> ranges = new HashMap<>();
      acls.stream()
          .collect(Collectors.groupingBy(Acls::hostOf))
          .forEach((host, same) -> {
            AddressRange range = AddressRange.parse(host);
            if (range == null) {
              hosts.put(host, same);
            } else {
              ranges.computeIfAbsent(range, first -> new ArrayList<>()).addAll(same);
            }
          });
      return new ByHost(namesOf(hosts), namesOf(ranges));
    }

    void collect(String host, List<NameSet> found) {
      for (String key : List.of(Acls.ANY, host)) {
        NameSet names = hosts.get(key);
        if (names != null) {
          found.add(names);
        }
      }
      AddressRange address = ranges.isEmpty() ? null : AddressRange.ofHost(host);
      if (address != null) {
        ranges.forEach((range, names) -> {
          if (range.contains(address)) {
            found.add(names);
          }
        });
      }
    }
  }

  /** An ACL for a kind of resource that does not exist here has no effect. */
  static CompiledAcls of(Collection<Acl> acls) {
    Map<Effect, List<Acl>> effects = new HashMap<>();
    Map<OldAcls.Grant, List<Acl>> oldGrants = new HashMap<>();
    for (Acl acl : acls) {
      ResourceKind kind = Acls.kindOf(acl);
      AclOp named = AclOp.named(acl.getOperation());
      if (kind == null || named == null) {
        continue;
      }
      for (AclOp operation : acl.getDeny() ? named.denied() : named.allowed()) {
        effects
            .computeIfAbsent(new Effect(kind, operation, acl.getDeny()), same -> new ArrayList<>())
            .add(acl);
      }
      for (OldAcls.Grant grant : OldAcls.grantsOf(acl, kind, named)) {
        oldGrants
            .computeIfAbsent(grant, same -> new ArrayList<>())
            .add(
                kind == ResourceKind.CLUSTER
                    ? acl.toBuilder().setResourceName(Acls.ANY).build()
                    : acl);
      }
    }
    return new CompiledAcls(
        List.copyOf(acls),
        Map.copyOf(Maps.transformValues(effects, ByHost::of)),
        namesOf(oldGrants));
  }

  private static <K> Map<K, NameSet> namesOf(Map<K, List<Acl>> acls) {
    return Map.copyOf(Maps.transformValues(acls, NameSet::of));
  }

  /** Adds the names on which the ACLs have an effect for a caller at this host. */
  void collect(Effect effect, String host, List<NameSet> found) {
    ByHost all = effects.get(effect);
    if (all != null) {
      all.collect(host, found);
    }
  }

  /** Adds the names on which ACLs of the old form allow an action. */
  void collectOld(Action action, List<NameSet> found) {
    for (String call : oldGrants.isEmpty() ? List.<String>of() : List.of("", action.call())) {
      NameSet names = oldGrants.get(new OldAcls.Grant(action.permission(), call));
      if (names != null) {
        found.add(names);
      }
    }
  }
}
