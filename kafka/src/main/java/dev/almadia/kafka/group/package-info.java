// SPDX-License-Identifier: Apache-2.0
/** Kafka's APIs for consumer groups and their offsets. The broker's coordinators decide. */
@NullMarked
package dev.almadia.kafka.group;

import org.jspecify.annotations.NullMarked;
