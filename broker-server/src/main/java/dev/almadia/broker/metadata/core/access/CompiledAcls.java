// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import com.google.common.collect.Maps;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The ACLs of one principal, with their patterns prepared for checks. */
record CompiledAcls(List<Acl> source, Map<Acls.Grant, PatternSet> patterns) {
  static final CompiledAcls NONE = of(List.of());

  static CompiledAcls of(Collection<Acl> acls) {
    Map<Acls.Grant, List<String>> granted = new HashMap<>();
    acls.forEach(
        acl ->
            Acls.grantsOf(acl)
                .forEach(
                    grant ->
                        granted
                            .computeIfAbsent(grant, same -> new ArrayList<>())
                            .add(Acls.patternOf(acl))));
    return new CompiledAcls(
        List.copyOf(acls), Map.copyOf(Maps.transformValues(granted, PatternSet::of)));
  }

  /** Whether it gives the permission on this resource, or on any if the resource is null. */
  boolean allows(Permission permission, String call, @Nullable String resource) {
    PatternSet given = patterns.get(new Acls.Grant(permission, call));
    return given != null && (resource == null || given.matches(resource));
  }
}
