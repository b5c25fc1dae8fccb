// SPDX-License-Identifier: Apache-2.0
/** Kafka's APIs for passwords, ACLs and quotas, on the broker's access control. */
@NullMarked
package dev.almadia.kafka.access;

import org.jspecify.annotations.NullMarked;
