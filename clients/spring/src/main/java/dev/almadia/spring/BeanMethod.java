// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;

/** A method of a bean that has {@link AlmadiaListener} or {@link AlmadiaWorker}. */
record BeanMethod(String beanName, Class<?> beanClass, Method method, Annotation annotation) {
  /** Finds them in all beans. It goes by types, so it also finds those of lazy beans. */
  static List<BeanMethod> findAll(ConfigurableListableBeanFactory beans) {
    List<BeanMethod> found = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class)) {
      // A scoped bean is there twice, and calls must go through its proxy.
      Class<?> type = ScopedProxyUtils.isScopedTarget(name) ? null : classOf(beans, name);
      if (type != null) {
        found.addAll(find(name, type, AlmadiaListener.class));
        found.addAll(find(name, type, AlmadiaWorker.class));
      }
    }
    return found;
  }

  /** The class of a JDK proxy has none of its target's annotations. */
  private static @Nullable Class<?> classOf(ConfigurableListableBeanFactory beans, String name) {
    Object singleton = beans.getSingleton(name);
    Class<?> type =
        singleton != null && AopUtils.isAopProxy(singleton)
            ? AopProxyUtils.ultimateTargetClass(singleton)
            : AutoProxyUtils.determineTargetClass(beans, name);
    return type == null ? null : ClassUtils.getUserClass(type);
  }

  private static List<BeanMethod> find(
      String name, Class<?> type, Class<? extends Annotation> kind) {
    if (!AnnotationUtils.isCandidateClass(type, kind)) {
      return List.of();
    }
    MethodIntrospector.MetadataLookup<Annotation> lookup =
        method -> AnnotatedElementUtils.findMergedAnnotation(method, kind);
    return MethodIntrospector.selectMethods(type, lookup).entrySet().stream()
        .map(entry -> new BeanMethod(name, type, entry.getKey(), entry.getValue()))
        .toList();
  }

  @Override
  public String toString() {
    return beanName + "." + method.getName();
  }
}
