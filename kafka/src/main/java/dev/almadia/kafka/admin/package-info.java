// SPDX-License-Identifier: Apache-2.0
/** Metadata, topics, configs and log directories. */
@NullMarked
package dev.almadia.kafka.admin;

import org.jspecify.annotations.NullMarked;
