// SPDX-License-Identifier: Apache-2.0

/**
 * Object stores: a directory, or a bucket that speaks S3. They do not know what the objects hold.
 */
@NullMarked
package dev.almadia.storage.objects;

import org.jspecify.annotations.NullMarked;
