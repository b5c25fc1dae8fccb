{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $own := include "almadia.ownSettings" . | fromYaml }}
{{- range keys .Values.settings }}
{{- if or (hasKey $own .) (has . (list "join" "certs" "kafka-listen")) }}
{{- fail (printf "settings.%s is managed by the chart; see console, jwt, kafka, listenAddress, objectStore, replicas and tls in values.yaml" .) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "almadia.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "almadia.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "almadia.name" . }}-brokers
  # No broker gets ready alone, so OrderedReady would wait for the first pod forever. Updates still go one by one.
  podManagementPolicy: Parallel
  # The pod index is the broker id, and ids start at 1.
  ordinals:
    start: 1
  selector:
    matchLabels: {{- include "almadia.brokerSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "almadia.brokerSelector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "almadia.pod" . | nindent 6 }}
        {{- with (.Values.objectStore).secret }}
        - name: object-store
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with (.Values.objectStore).caSecret }}
        - name: object-store-ca
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with (.Values.jwt).caSecret }}
        - name: jwt-ca
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- if (.Values.tls).enabled }}
        - name: broker-tls
          secret: {secretName: {{ include "almadia.tlsSecret" (list $ "broker") }}, defaultMode: 0440}
        - name: admin-tls
          secret: {secretName: {{ include "almadia.tlsSecret" (list $ "admin") }}, defaultMode: 0440}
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
      containers:
        - name: broker
          {{- include "almadia.container" . | nindent 10 }}
          args:
            - server
            {{- range $key, $value := merge $own .Values.settings }}
            {{- /* Helm would print the number 1000000 as 1e+06. */}}
            - {{ printf "--set=%s=%v" $key (ternary $value (int64 $value) (kindIs "string" $value)) | quote }}
            {{- end }}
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
            # For commands that run with `kubectl exec`.
            - name: ALMADIA_SERVER
              value: $(POD_NAME).{{ include "almadia.brokerDomain" . }}:9400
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
          volumeMounts:
            - {name: data, mountPath: /var/lib/almadia}
            - {name: tmp, mountPath: /tmp}
            {{- if (.Values.tls).enabled }}
            - {name: broker-tls, mountPath: /etc/almadia/broker, readOnly: true}
            - {name: admin-tls, mountPath: /etc/almadia/admin, readOnly: true}
            {{- end }}
            {{- if (.Values.objectStore).secret }}
            - {name: object-store, mountPath: /etc/almadia/object-store, readOnly: true}
            {{- end }}
            {{- if (.Values.objectStore).caSecret }}
            - {name: object-store-ca, mountPath: /etc/almadia/object-store-ca, readOnly: true}
            {{- end }}
            {{- if (.Values.jwt).caSecret }}
            - {name: jwt-ca, mountPath: /etc/almadia/jwt, readOnly: true}
            {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
