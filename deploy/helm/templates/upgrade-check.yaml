{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- /* A rollback is the remedy for a failed upgrade, so it must not require a healthy cluster. */ -}}
{{- range $hook, $requireHealthy := dict "pre-upgrade" .Values.upgradeCheck.requireHealthy "pre-rollback" false }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "almadia.name" $ }}-{{ $hook }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "almadia.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Three commands, and time to pull the image.
  activeDeadlineSeconds: {{ add (mul 3 $.Values.upgradeCheck.timeoutSeconds) 150 }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- $labels := set (include "almadia.releaseSelector" $ | fromYaml) "app.kubernetes.io/component" "upgrade-check" }}
      labels: {{- merge $labels $.Values.podLabels | toYaml | nindent 8 }}
      {{- with $.Values.upgradeCheck.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "almadia.pod" $ | nindent 6 }}
        {{- if ($.Values.tls).enabled }}
        # Optional, because the upgrade that enables TLS may create the Secret only after this check.
        - name: admin-tls
          secret: {secretName: {{ include "almadia.tlsSecret" (list $ "admin") }}, defaultMode: 0440, optional: true}
        {{- end }}
      {{- with $.Values.nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "almadia.container" $ | nindent 10 }}
          command:
            - bash
            - -c
            - | {{- $.Files.Get "files/upgrade-check" | trim | nindent 14 }}
            - upgrade-check
          args:
            - {{ quote $.Values.replicas }}
            - {{ quote $requireHealthy }}
            - {{ $.Values.upgradeCheck.timeoutSeconds }}s
          env:
            # The client Service leads to ready brokers only. Any other broker may have an outdated list of members.
            - name: ALMADIA_SERVER
              value: {{ include "almadia.name" $ }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:9400
            {{- if ($.Values.tls).enabled }}
            - name: ALMADIA_CLIENT_CERTS
              value: /etc/almadia/admin
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {cpu: "1", memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if ($.Values.tls).enabled }}
            - {name: admin-tls, mountPath: /etc/almadia/admin, readOnly: true}
            {{- end }}
{{- end }}
