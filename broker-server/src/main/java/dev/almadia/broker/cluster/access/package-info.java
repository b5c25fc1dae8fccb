// SPDX-License-Identifier: Apache-2.0
/** AccessService: roles, API keys, quotas and the security mode. */
@NullMarked
package dev.almadia.broker.cluster.access;

import org.jspecify.annotations.NullMarked;
