{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- define "almadia.settingsCheckSpec" -}}
{{- /* Secrets and ConfigMaps are optional, because the upgrade may create them only after this check. */}}
{{- $volumes := list (dict "name" "data" "emptyDir" dict) }}
{{- range include "almadia.brokerVolumes" . | fromYamlArray }}
{{- range append (default list (.projected).sources) . }}
{{- with or .secret .configMap }}
{{- $_ := set . "optional" true }}
{{- end }}
{{- end }}
{{- /* Other volumes may belong to one node, or hold what a broker's init container writes. */}}
{{- $volumes = append $volumes (ternary (dict "name" .name "emptyDir" dict) . (empty (or .secret .configMap .projected))) }}
{{- end }}
{{- $env := deepCopy (default list .Values.env) }}
{{- range $env }}
{{- with or (.valueFrom).secretKeyRef (.valueFrom).configMapKeyRef }}
{{- $_ := set . "optional" true }}
{{- end }}
{{- end -}}
# One command, and time to pull the image.
activeDeadlineSeconds: 270
template:
  {{- include "almadia.checkPod" . | nindent 2 }}
      {{- toYaml $volumes | nindent 6 }}
    containers:
      # The broker's name, because variables may refer to it.
      - name: broker
        {{- include "almadia.checkContainer" (list . "settings-check") | nindent 8 }}
          - {name: POD_NAME, value: {{ include "almadia.name" . }}-1}
          - name: POD_IP
            valueFrom: {fieldRef: {fieldPath: status.podIP}}
          - {name: POD_INDEX, value: "1"}
          {{- with $env }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
        args: {{- include "almadia.settings" . | trim | nindent 10 }}
        volumeMounts: {{- include "almadia.brokerMounts" . | nindent 10 }}
{{- end -}}

{{- /* Only before upgrades: an installation stops no broker, and a rollback returns to settings that have run. */ -}}
{{- if and (dig "enabled" true .Values.upgradeCheck) (dig "settings" true .Values.upgradeCheck) }}
{{- $spec := include "almadia.settingsCheckSpec" . }}
{{- include "almadia.checkJob" (dict "root" . "suffix" "settings" "hook" "pre-upgrade" "weight" -1 "spec" $spec) }}
{{- end }}
