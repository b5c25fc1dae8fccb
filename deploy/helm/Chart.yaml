# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: almadia
description: A cluster of Almadia event-streaming brokers
type: application
version: 0.7.0-SNAPSHOT
appVersion: 0.7.0-SNAPSHOT
# The chart needs start ordinals, the pod index label and the sleep action. "-0" admits versions such as 1.30.2-gke.1.
kubeVersion: ">=1.30.0-0"
