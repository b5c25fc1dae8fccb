// SPDX-License-Identifier: Apache-2.0
// Hooks that load data for as long as a component is shown.

import { useLayoutEffect, useState } from '../vendor/hooks.js';
import { ApiError, asError, call } from './api.js';
import { shared, tabVisible } from './state.js';

export const POLL_MS = 2000;
export const SLOW_POLL_MS = 10_000;

const generation = shared(0);

/** Makes all polling queries load again at once. */
export const refreshAll = () => generation.set(generation.get() + 1);

/**
 * Runs a task while the tab is visible. The task is aborted and started again when an input changes.
 * @param {(signal: AbortSignal) => Promise<void>} task
 * @param {unknown[]} inputs
 */
export function useTask(task, inputs) {
  useLayoutEffect(() => {
    const controller = new AbortController();
    if (tabVisible.get()) task(controller.signal).catch(reportError);
    return () => controller.abort();
  }, [tabVisible.get(), ...inputs]);
}

/**
 * Loads data and keeps it fresh. After a failure, the last data stays beside the error.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} load
 * @param {unknown[]} inputs
 * @param {number} everyMs 0 loads once
 * @returns {Query<T>}
 */
export function useQuery(load, inputs, everyMs = POLL_MS) {
  const key = JSON.stringify(inputs);
  const [state, setState] = useState(/** @type {Query<T> & {key?: string}} */ ({}));
  useTask(
    async (signal) => {
      if (!everyMs && state.key === key && state.data) return;
      while (!signal.aborted) {
        try {
          const data = await load(signal);
          if (!signal.aborted) setState({ key, data });
          if (!everyMs) return;
        } catch (thrown) {
          const permanent = !(thrown instanceof ApiError) || thrown.permanent;
          if (!signal.aborted)
            setState((last) => ({ key, data: last.key === key && !permanent ? last.data : undefined, error: asError(thrown) }));
          if (!everyMs && permanent) return;
        }
        // The wait holds the loaded data, so it ends with the task.
        await new Promise((resolve) => {
          signal.onabort = resolve;
          setTimeout(resolve, signal.aborted ? 0 : everyMs || POLL_MS);
        });
      }
    },
    [key, everyMs && generation.get()],
  );
  return state.key === key ? state : { previous: state.data };
}

/**
 * @template {keyof Api.Calls} M
 * @param {M} method
 * @param {Api.Calls[M]['request']} request
 * @param {number} [everyMs]
 */
export const useCall = (method, request, everyMs) => useQuery((signal) => call(method, request, signal), [method, request], everyMs);
