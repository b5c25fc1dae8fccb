{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "almadia.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "almadia.annotations" (list $ dict) }}
  labels:
    {{- include "almadia.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The alerts and the dashboard expect job="almadia".
  jobLabel: app.kubernetes.io/name
  # Only the headless Service has these labels, so each broker is scraped once.
  selector:
    matchLabels: {{- include "almadia.brokerSelector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      {{- if (.Values.tls).enabled }}
      {{- $secret := include "almadia.tlsSecret" (list . "prometheus") }}
      scheme: https
      tlsConfig:
        # Prometheus connects to a pod's address, which the certificate does not name.
        serverName: {{ include "almadia.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
        ca: {secret: {name: {{ $secret }}, key: ca.crt}}
        cert: {secret: {name: {{ $secret }}, key: tls.crt}}
        keySecret: {name: {{ $secret }}, key: tls.key}
      {{- end }}
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # A pod keeps its name when it is replaced, but not its address.
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
