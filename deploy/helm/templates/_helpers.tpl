{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{/* Labels and Service names have at most 63 characters, and the longest suffix has 13. */}}
{{- define "almadia.name" -}}
{{- $derived := ternary .Release.Name (printf "%s-almadia" .Release.Name) (contains "almadia" .Release.Name) -}}
{{- $name := default $derived .Values.fullnameOverride -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,48}[a-z0-9])?$" $name) -}}
{{- fail (printf "the name %s must start with a letter and have at most 50 letters, digits and hyphens; set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "almadia.releaseSelector" -}}
app.kubernetes.io/name: almadia
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "almadia.brokerSelector" -}}
{{ include "almadia.releaseSelector" . }}
app.kubernetes.io/component: broker
{{- end -}}

{{/* Pods do not get these labels: a new chart version alone must not restart brokers. */}}
{{- define "almadia.labels" -}}
{{ include "almadia.releaseSelector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The annotations of an object, as a field of its metadata. Takes the root context and the object's own, which win. */}}
{{- define "almadia.annotations" -}}
{{- with merge dict (default dict (last .)) (default dict ((first .).Values.annotations).all) }}
  annotations: {{- toYaml . | nindent 4 }}
{{- end }}
{{- end -}}

{{/* The name of the headless Service. It resolves to all brokers, and POD.NAME resolves to one. */}}
{{- define "almadia.brokerDomain" -}}
{{ include "almadia.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The first three brokers form the cluster and the others join it, so scaling above three restarts no broker. */}}
{{- define "almadia.initialBrokers" -}}
{{- $brokers := list -}}
{{- range until (int (min .Values.replicas 3)) -}}
{{- $id := add1 . -}}
{{- $brokers = append $brokers (printf "%d=%s-%d.%s:9401" $id (include "almadia.name" $) $id (include "almadia.brokerDomain" $)) -}}
{{- end -}}
{{- join "," $brokers -}}
{{- end -}}

{{/* A broker's own name in Kubernetes. */}}
{{- define "almadia.podHost" -}}
$(POD_NAME).{{ include "almadia.brokerDomain" . }}
{{- end -}}

{{/* The address that the Kafka listener `main` advertises. */}}
{{- define "almadia.kafkaAddress" -}}
{{- $outside := default "" .Values.kafka.brokerAddress | replace "{id}" "$(POD_INDEX)" -}}
{{ coalesce .Values.kafka.proxyAddress $outside (printf "%s:9092" (include "almadia.podHost" .)) }}
{{- end -}}

{{- define "almadia.kafkaRoute" -}}
{{ empty .Values.kafka.proxyAddress | ternary "leaders" "proxy" }}
{{- end -}}

{{/* The settings that follow from the chart's objects. Kubernetes expands $(VARIABLE). */}}
{{- define "almadia.ownSettings" -}}
{{- $service := printf "%s.%s" (include "almadia.name" .) .Release.Namespace -}}
{{- $hosts := list $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) -}}
broker-id: $(POD_INDEX)
data: /var/lib/almadia/data
listen: "{{ .Values.listenAddress }}:9400"
internal-listen: "{{ .Values.listenAddress }}:9401"
http-listen: "{{ .Values.listenAddress }}:9402"
advertise: {{ include "almadia.podHost" . }}:9400
internal-advertise: {{ include "almadia.podHost" . }}:9401
initial-brokers: {{ include "almadia.initialBrokers" . }}
http-api: {{ .Values.console.access | quote }}
http-hosts: {{ concat $hosts .Values.console.hosts | join "," | quote }}
{{- if (.Values.kafka).enabled }}
kafka-listen: "main={{ .Values.listenAddress }}:9092,inside={{ .Values.listenAddress }}:9093"
kafka-advertise: {{ printf "main=%s,inside=%s:9093" (include "almadia.kafkaAddress" .) (include "almadia.podHost" .) | quote }}
kafka-route: main={{ include "almadia.kafkaRoute" . }},inside=leaders
{{- end }}
{{- with (.Values.kafka).plaintextListeners }}
{{- if not (and $.Values.kafka.enabled ($.Values.tls).enabled) }}
{{- fail "kafka.plaintextListeners needs kafka.enabled and tls.enabled" }}
{{- end }}
kafka-plaintext-listeners: {{ join "," . }}
{{- end }}
{{- if (.Values.tls).enabled }}
certs: /etc/almadia/broker
{{- end }}
{{- if (.Values.objectStore).location }}
{{- with .Values.objectStore }}
{{- if not (or .secret .serviceAccount) }}
{{- fail "objectStore.location needs objectStore.secret or objectStore.serviceAccount" }}
{{- end }}
{{- if and .podIdentity .secret }}
{{- fail "objectStore.podIdentity needs objectStore.serviceAccount instead of objectStore.secret" }}
{{- end }}
object-store: {{ quote .location }}
{{- if .secret }}
object-credentials: file:/etc/almadia/object-store/credentials
{{- else }}
object-credentials: {{ empty .podIdentity | ternary "web-identity" "container" }}
{{- end }}
{{- if .caSecret }}
object-tls-ca: /etc/almadia/object-store-ca/ca.crt
{{- end }}
{{- range $key, $value := pick . "region" "endpoint" "addressing" "encryption" }}
{{- if $value }}
object-{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if (.Values.mirrors).secret }}
mirror-sources: /etc/almadia/mirror-sources
{{- end }}
{{- with (.Values.jwt).scope }}
jwt-scope: {{ quote . }}
{{- end }}
{{- with (.Values.jwt).groupsClaim }}
jwt-groups-claim: {{ quote . }}
{{- end }}
{{- if (.Values.jwt).caSecret }}
jwt-ca: /etc/almadia/jwt/ca.crt
{{- end }}
{{- end -}}

{{/* Not empty if the values accept that security is not enforced. */}}
{{- define "almadia.insecure" -}}
{{- if has (get .Values.settings "insecure" | toString | lower) (list "true" "on") }}true{{ end -}}
{{- end -}}

{{/* All settings, as arguments of `almadia server`. */}}
{{- define "almadia.settings" -}}
{{- if not (or (.Values.tls).enabled (include "almadia.insecure" .)) }}
{{- fail "without security, every pod could read and delete all data: set tls.enabled=true (see docs/kubernetes.md), or set settings.insecure=true if you trust the network" }}
{{- end }}
{{- $own := include "almadia.ownSettings" . | fromYaml }}
{{- range keys .Values.settings }}
{{- if or (hasKey $own .) (has . (list "join" "certs" "kafka-listen")) }}
{{- fail (printf "settings.%s is managed by the chart; see console, jwt, kafka, listenAddress, mirrors, objectStore, replicas and tls in values.yaml" .) }}
{{- end }}
{{- end }}
{{- range $key, $value := merge $own .Values.settings }}
{{- /* Helm would print the number 1000000 as 1e+06. */}}
- {{ printf "--set=%s=%v" $key (ternary $value (int64 $value) (has (kindOf $value) (list "string" "bool"))) | quote }}
{{- end }}
{{- end -}}

{{/* The Secret with a certificate. Takes the root context and broker, admin or prometheus. */}}
{{- define "almadia.tlsSecret" -}}
{{- $root := first . -}}
{{- default (printf "%s-%s-tls" (include "almadia.name" $root) (last .)) (dig "secrets" (last .) "" $root.Values.tls) | quote -}}
{{- end -}}

{{/* The part of the pod spec that brokers and checks share. It ends with the volumes, so that both can add theirs. */}}
{{- define "almadia.pod" -}}
# Service links would add variables such as ALMADIA_PORT, and the prefix ALMADIA_ belongs to settings.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
volumes:
  # Native libraries are unpacked here, and the root file system is read-only.
  - name: tmp
    emptyDir: {}
{{- end -}}

{{/* The part of the container spec that brokers and checks share. */}}
{{- define "almadia.container" -}}
image: "{{ .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}

{{/* The brokers' volumes, without data and tmp. */}}
{{- define "almadia.brokerVolumes" -}}
{{- with (.Values.objectStore).secret }}
- name: object-store
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- with (.Values.objectStore).caSecret }}
- name: object-store-ca
  secret: {secretName: {{ quote . }}}
{{- end }}
{{- with (.Values.mirrors).secret }}
- name: mirror-sources
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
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
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "almadia.brokerMounts" -}}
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
{{- if (.Values.mirrors).secret }}
- {name: mirror-sources, mountPath: /etc/almadia/mirror-sources, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}
