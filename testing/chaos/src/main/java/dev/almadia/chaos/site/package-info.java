// SPDX-License-Identifier: Apache-2.0
/** Local broker processes, with fault injection for their networks and disks. */
@NullMarked
package dev.almadia.chaos.site;

import org.jspecify.annotations.NullMarked;
