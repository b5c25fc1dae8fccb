# SPDX-License-Identifier: Apache-2.0
#
# The manual is docs/kubernetes.md. Unknown keys are refused.

# Number of brokers. Pod N is broker N. Decommission the last brokers before you lower it.
replicas: 3

image:
  # Build the image from deploy/Dockerfile and push it to your registry.
  repository: almadia
  # Default: the chart's appVersion.
  tag: ""
  # sha256:… selects the image, whatever the tag names.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Broker settings (docs/broker-settings.md). The chart sets ids, addresses and the data directory.
settings:
  stop-ms: 30000
  # The chart needs tls.enabled, or this setting. It accepts that every pod may read and delete all data.
  # insecure: true

console:
  # What the console and the HTTP API allow: "read", "on" (changes too) or "off". YAML needs the quotes.
  # Unless it is "off", the schema registry's routes allow changes; settings.schema-registry overrides that.
  access: "read"
  # More host names that reach the HTTP port, such as that of an Ingress.
  hosts: []

# Two listeners for clients that speak Kafka's protocol. "inside", at port 9093, advertises each broker's name in Kubernetes.
# "main", at port 9092, does the same, unless one of the two addresses below is set.
kafka:
  enabled: false
  # HOST:PORT of externalService or of a port-forward. Clients of "main" then use this address alone, and brokers forward.
  proxyAddress: ""
  # Instead of the proxy: an outside address for each broker, such as "kafka-{id}.example.org:9092"
  # or "nodes.example.org:3100{id}".
  # {id} stands for the broker's id. Clients of "main" then use these addresses, also inside Kubernetes.
  brokerAddress: ""
  # With brokerAddress, the Service NAME-kafka-ID leads to each broker. It has the port of that address.
  brokerServices:
    # LoadBalancer, NodePort, or ClusterIP behind a gateway of your own.
    type: LoadBalancer
    # {id} is replaced here too.
    annotations: {}
    loadBalancerSourceRanges: []
  # With tls.enabled: listeners that also take passwords (SCRAM) without TLS, such as [inside] in a service mesh.
  plaintextListeners: []

# TLS on all ports. A new cluster then enforces security; an existing one needs settings.insecure until
# `almadia security enforce`.
tls:
  enabled: false
  # Secrets with ca.crt, tls.crt and tls.key. Default: NAME-broker-tls, NAME-admin-tls and NAME-prometheus-tls.
  secrets:
    # One certificate for all brokers.
    broker: ""
    # For the upgrade check and `kubectl exec`.
    admin: ""
    # For the ServiceMonitor.
    prometheus: ""
  # Lets cert-manager create and renew those Secrets.
  certManager:
    enabled: false
    # Default: a CA of this release alone. Everybody who may use the issuer can get an administrator's certificate.
    issuerRef: {}
    duration: 2160h
    # Brokers warn 30 days before expiry, so this is longer.
    renewBefore: 1080h
    # More names and addresses at which clients reach the brokers.
    dnsNames: []
    ipAddresses: []

# Single sign-on. Set jwt-issuer and jwt-audience under settings.
jwt:
  # Scopes that the console asks for, such as "openid groups". Default: openid.
  scope: ""
  # The claim with a JWT's groups. Default: groups.
  groupsClaim: ""
  # A Secret whose ca.crt is the CA of the issuer's https certificate. Default: Java's CAs.
  caSecret: ""

# The bucket for topics with tiering (docs/object-store.md).
objectStore:
  # s3://BUCKET/PREFIX. Default: none.
  location: ""
  region: ""
  # The URL of a store other than Amazon's.
  endpoint: ""
  # A Secret whose key "credentials" has the format of ~/.aws/credentials.
  secret: ""
  # Instead of a Secret: an existing ServiceAccount with a web identity.
  serviceAccount: ""
  # Whether that ServiceAccount has an EKS Pod Identity instead of a web identity.
  podIdentity: false
  # path or virtual-host. Default: path if there is an endpoint.
  addressing: ""
  # Server-side encryption: s3, kms or kms:KEY. Default: the bucket decides.
  encryption: ""
  # A Secret whose key "ca.crt" has the CA of the store's certificate.
  caSecret: ""

# For mirrors whose sources need TLS or credentials (docs/mirrors.md).
mirrors:
  # A Secret with a key NAME.properties for each source, and the files that those name.
  # It is mounted at /etc/almadia/mirror-sources.
  secret: ""

# The volume of each broker. Kubernetes refuses changes after the installation; the manual shows how to grow the volumes.
storage:
  size: 20Gi
  # Default: the cluster's default class.
  className: ""
  # Of the claims.
  annotations: {}

# The heap gets two fifths of the memory limit, at most 3 GiB. There is no CPU limit, because throttling delays heartbeats.
# These values give a heap of 1 GiB. values-production.yaml has those for 3 GiB.
resources:
  requests:
    cpu: "1"
    memory: 2560Mi
  limits:
    memory: 2560Mi

# More environment variables of the brokers, such as {name: ALMADIA_HEAP_OPTS, value: -Xmx2g}.
env: []

# More volumes of the brokers' pods, and their mounts in the broker's container.
extraVolumes: []
extraVolumeMounts: []
# Containers that run before the broker. They get its image and securityContext, unless they name their own. Its volume is "data".
initContainers: []

updateStrategy:
  # With OnDelete, a pod changes only when you delete it.
  type: RollingUpdate
  rollingUpdate:
    # A rollout holds back the brokers 1 to this number.
    partition: 0

spread:
  # required: one broker per node. preferred: brokers may share a node, as on a laptop.
  nodes: required
  # required: equal numbers of brokers per zone. Every node then needs the label topology.kubernetes.io/zone.
  zones: preferred

nodeSelector: {}
nodeAffinity: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
annotations:
  # Of all objects but pods and claims.
  all: {}
  statefulSet: {}
  service: {}
  headlessService: {}

# Both contexts meet the Pod Security Standard "restricted". Set the three ids to null if the platform assigns them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10513
  runAsGroup: 10513
  fsGroup: 10513
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# A terminating broker serves this long before it gets SIGTERM, while Services and load balancers stop sending connections.
stopDelaySeconds: 5

# A Job checks the cluster before each upgrade, rollback and sync of Argo CD. It refuses to remove a member.
upgradeCheck:
  # With false, the chart has no Jobs, and nothing is checked.
  enabled: true
  # Also refuses to upgrade an unhealthy cluster, because restarting one more broker could cost partitions their majority.
  requireHealthy: true
  # Before upgrades, another Job runs `almadia server --check` in the new image.
  settings: true
  timeoutSeconds: 60
  podAnnotations: {}

# One gRPC address for clients outside Kubernetes. Unless security is enforced, admit trusted networks only.
externalService:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  annotations: {}
  loadBalancerSourceRanges: []

# Opens the internal port to the brokers only.
networkPolicy:
  enabled: false
  # NetworkPolicy peers that may use the gRPC and Kafka ports, and the HTTP port. An empty list admits everyone.
  grpcFrom: []
  httpFrom: []

# These two need the Prometheus Operator. Add the labels that your Prometheus selects.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}

# The address that brokers listen on. $(POD_IP) is the pod's IPv4 address alone, which `kubectl port-forward` cannot reach.
listenAddress: 0.0.0.0
clusterDomain: cluster.local
# The name of the StatefulSet and the client Service. Default: the release name, followed by -almadia unless it contains that.
fullnameOverride: ""
