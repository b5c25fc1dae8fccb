{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- /* Takes the root context, whether the cluster must enforce security, and whether it must be healthy. */ -}}
{{- define "almadia.upgradeCheckSpec" -}}
{{- $root := first . -}}
# Four commands, and time to pull the image.
activeDeadlineSeconds: {{ add (mul 4 $root.Values.upgradeCheck.timeoutSeconds) 150 }}
template:
  {{- include "almadia.checkPod" $root | nindent 2 }}
      {{- if ($root.Values.tls).enabled }}
      # Optional, because the upgrade that enables TLS may create the Secret only after this check.
      - name: admin-tls
        secret: {secretName: {{ include "almadia.tlsSecret" (list $root "admin") }}, defaultMode: 0440, optional: true}
      {{- end }}
    containers:
      - name: check
        {{- include "almadia.checkContainer" (list $root "upgrade-check") | nindent 8 }}
          # The client Service leads to ready brokers only. Any other broker may have an outdated list of members.
          - name: ALMADIA_SERVER
            value: {{ include "almadia.name" $root }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}:9400
          {{- if ($root.Values.tls).enabled }}
          - name: ALMADIA_CLIENT_CERTS
            value: /etc/almadia/admin
          {{- end }}
        args:
          - {{ quote $root.Values.replicas }}
          - {{ quote (last .) }}
          - {{ $root.Values.upgradeCheck.timeoutSeconds }}s
          - {{ quote (index . 1) }}
        volumeMounts:
          - {name: tmp, mountPath: /tmp}
          {{- if ($root.Values.tls).enabled }}
          - {name: admin-tls, mountPath: /etc/almadia/admin, readOnly: true}
          {{- end }}
{{- end -}}

{{- if dig "enabled" true .Values.upgradeCheck }}
{{- /* A rollback is the remedy for a failed upgrade, so it must not require a healthy cluster. */ -}}
{{- range $hook, $requireHealthy := dict "pre-upgrade" .Values.upgradeCheck.requireHealthy "pre-rollback" false }}
{{- $requireEnforced := and (eq $hook "pre-upgrade") (empty (include "almadia.insecure" $)) }}
{{- $spec := include "almadia.upgradeCheckSpec" (list $ $requireEnforced $requireHealthy) }}
---
{{ include "almadia.checkJob" (dict "root" $ "suffix" $hook "hook" $hook "weight" 0 "spec" $spec) }}
{{- end }}
{{- end }}
