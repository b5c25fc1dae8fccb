// SPDX-License-Identifier: Apache-2.0
/** Validates the requests of AccessService, and answers its queries. Pure. */
@NullMarked
package dev.almadia.broker.cluster.core.access;

import org.jspecify.annotations.NullMarked;
