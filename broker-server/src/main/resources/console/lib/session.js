// SPDX-License-Identifier: Apache-2.0
// The connection to the broker that served the page, and the cluster state that all screens need.

import { asError, call, getDocument } from './api.js';
import { addSample, trafficSample } from './history.js';
import { may, needsLogin, updateCaller } from './login.js';
import { refreshAll, useQuery } from './query.js';
import { shared } from './state.js';

const ANSWER_TIMEOUT_MS = 8000;

export const disconnected = shared(false);
export const apiAccess = shared('');
export const serverInfo = shared(/** @type {Api.GetServerInfoResponse} */ ({}));
export const clusterInfo = shared(/** @type {Api.GetClusterResponse | undefined} */ (undefined));
export const clusterHealth = shared(/** @type {Query<Api.GetClusterHealthResponse>} */ ({}));

export const knownBrokers = () => clusterInfo.get()?.brokers ?? [];

/** The traffic of all brokers, and the latency of the slowest. */
export function clusterTraffic() {
  const brokers = knownBrokers();
  return {
    ...trafficSample(brokers.map((broker) => broker.traffic)),
    produce_p99_ms: Math.max(0, ...brokers.map((broker) => broker.produceP99Ms ?? 0)),
  };
}

/** @param {AbortSignal} signal */
async function checkConnection(signal) {
  try {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_TIMEOUT_MS)]);
    const { access, security } = await getDocument('access', limited);
    await updateCaller(security, limited);
    apiAccess.set(access);
    if (disconnected.get()) refreshAll();
    disconnected.set(false);
  } catch {
    if (!signal.aborted) disconnected.set(true);
  }
}

/** @param {AbortSignal} signal */
async function loadCluster(signal) {
  try {
    serverInfo.set(await call('ClusterService/GetServerInfo', {}, signal));
    if (!may('CLUSTER_DESCRIBE')) return;
    clusterInfo.set(await call('ClusterService/GetCluster', {}, signal));
    addSample({}, clusterTraffic());
    clusterHealth.set({ data: await call('ClusterService/GetClusterHealth', { allChecks: true }, signal) });
  } catch (thrown) {
    if (!signal.aborted) clusterHealth.set({ error: asError(thrown) });
  }
}

export function useSession() {
  useQuery(checkConnection, []);
  const mayCall = Boolean(apiAccess.get()) && !needsLogin();
  useQuery(async (signal) => mayCall && loadCluster(signal), [mayCall]);
}
