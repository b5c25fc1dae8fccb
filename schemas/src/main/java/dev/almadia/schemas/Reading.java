// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * One thing that a {@link Framed} record may mean, as {@link ParsedSchema#check} takes it.
 *
 * @param name by which a user chooses it. For Protobuf, it is the message's full name.
 */
public record Reading(String name, ByteString payload, List<Integer> message) {}
