// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.chaos.site.Site;
import dev.almadia.client.AccessAdmin;
import dev.almadia.client.Admin;

/**
 * The context of a fault.
 *
 * @param site the brokers
 * @param admin a client for finding leaders and requesting moves
 * @param access a client for changing the security mode
 */
public record FaultContext(Site site, Admin admin, AccessAdmin access) {}
