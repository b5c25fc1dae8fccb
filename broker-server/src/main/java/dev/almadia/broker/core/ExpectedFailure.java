// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

/** Marks an exception that carries a refusal or an outside fault, and so is no defect. */
public interface ExpectedFailure {}
