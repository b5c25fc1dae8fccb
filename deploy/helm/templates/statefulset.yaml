{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "almadia.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "almadia.labels" . | nindent 4 }}
  {{- include "almadia.annotations" (list . (.Values.annotations).statefulSet) }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "almadia.name" . }}-brokers
  # No broker gets ready alone, so OrderedReady would wait for the first pod forever. Updates still go one by one.
  podManagementPolicy: Parallel
  {{- $strategy := default "RollingUpdate" (.Values.updateStrategy).type }}
  updateStrategy:
    type: {{ $strategy }}
    {{- if eq $strategy "RollingUpdate" }}
    rollingUpdate:
      partition: {{ int ((.Values.updateStrategy).rollingUpdate).partition }}
    {{- end }}
  # The pod index is the broker id, and ids start at 1.
  ordinals:
    start: 1
  selector:
    matchLabels: {{- include "almadia.brokerSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "almadia.brokerSelector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- merge dict (default dict .Values.podAnnotations) (dict "kubectl.kubernetes.io/default-container" "broker") | toYaml | nindent 8 }}
    spec:
      {{- include "almadia.pod" . | nindent 6 }}
        {{- with include "almadia.brokerVolumes" . | trim }}
        {{- nindent 8 . }}
        {{- end }}
      {{- with (.Values.objectStore).serviceAccount }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # The delay, the leader handover, and 25 s to finish calls and close the store.
      terminationGracePeriodSeconds: {{ add .Values.stopDelaySeconds (div (index .Values.settings "stop-ms") 1000) 25 }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{- toYaml . | nindent 10 }}
        {{- end }}
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "almadia.brokerSelector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "almadia.brokerSelector" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.spread.zones "required") }}
          labelSelector:
            matchLabels: {{- include "almadia.brokerSelector" . | nindent 14 }}
      initContainers:
        # Keeps the broker from starting if the operator's ConfigMap names it, so that commands can work on its claim.
        - name: stopped
          {{- include "almadia.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - |
              if [[ ,${STOPPED_BROKERS// /}, == *,$POD_INDEX,* ]]; then
                echo "broker $POD_INDEX is stopped; to start it, delete the ConfigMap {{ include "almadia.name" . }}-stopped and then this pod"
                trap 'kill $!; exit 1' TERM
                sleep infinity &
                wait
              fi
          env:
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: STOPPED_BROKERS
              valueFrom: {configMapKeyRef: {name: {{ include "almadia.name" . }}-stopped, key: brokers, optional: true}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "almadia.brokerMounts" . | nindent 12 }}
        {{- range .Values.initContainers }}
        {{- /* Each gets the broker's image and security context, unless it has its own. */}}
        {{- $container := include "almadia.container" $ | fromYaml }}
        {{- range $key, $value := . }}
        {{- $_ := set $container $key $value }}
        {{- end }}
        {{- list $container | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: broker
          {{- include "almadia.container" . | nindent 10 }}
          args:
            - server
            {{- include "almadia.settings" . | trim | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            # Kubernetes copies this label from the node since version 1.35. Without it, the broker has no zone.
            - name: ALMADIA_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # The list comes from a ConfigMap, so that a change of replicas restarts no pod.
            - name: ALMADIA_JOIN
              valueFrom: {configMapKeyRef: {name: {{ include "almadia.name" . }}-later, key: brokers}}
            # Serializers must register, although the console is read-only. settings.schema-registry overrides this.
            - name: ALMADIA_SCHEMA_REGISTRY
              value: {{ eq .Values.console.access "off" | ternary "off" "on" | quote }}
            # No pod starts without its claim. This file on the claim also protects data that extraVolumeMounts puts elsewhere.
            # It is a variable, because the previous release's image ignores it and would refuse an argument.
            - name: ALMADIA_VOLUME_MARKER
              value: /var/lib/almadia/has-data
            # For commands that run with `kubectl exec`.
            - name: ALMADIA_SERVER
              value: {{ include "almadia.podHost" . }}:9400
            {{- if (.Values.tls).enabled }}
            - name: ALMADIA_CLIENT_CERTS
              value: /etc/almadia/admin
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 9400}
            - {name: internal, containerPort: 9401}
            - {name: http, containerPort: 9402}
            {{- if (.Values.kafka).enabled }}
            - {name: kafka, containerPort: 9092}
            - {name: kafka-inside, containerPort: 9093}
            {{- end }}
          # The port opens after the store has recovered, which may take minutes after a crash.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The threshold outlasts an election of the metadata leader, which fails this probe on all brokers at once.
          readinessProbe:
            httpGet: {path: /health/caught-up, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 5
          # SIGTERM closes the client port at once, so Services must drop the pod first.
          lifecycle:
            preStop:
              sleep:
                seconds: {{ .Values.stopDelaySeconds }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "almadia.brokerMounts" . | nindent 12 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- with .Values.storage.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
