// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

/**
 * One sample of a broker's resource usage.
 *
 * @param at seconds since the run began
 * @param process the process id, which changes with each start
 * @param memoryBytes resident memory (RSS)
 * @param files open descriptors
 * @param diskBytes size of its data directory
 */
public record ProcessSample(
    double at,
    int broker,
    long process,
    long memoryBytes,
    int files,
    int threads,
    long diskBytes) {}
