// SPDX-License-Identifier: Apache-2.0
/** The audit log, and the report of refused calls. */
@NullMarked
package dev.almadia.broker.security.audit;

import org.jspecify.annotations.NullMarked;
