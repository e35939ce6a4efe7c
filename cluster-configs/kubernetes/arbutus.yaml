# Three nodes that keep jobs and mosaics, and guests that only render. All pods meet the "restricted" rules.
# Build the image of ../compose/Dockerfile, push it to your registry, and put its name into the two `image` lines. Then:
#   umask 077; arbutus key new > cluster.key; arbutus key new > web.token
#   kubectl create secret generic arbutus --from-file=cluster.key --from-file=web.token
#   kubectl apply -f arbutus.yaml
#   kubectl port-forward service/arbutus 8480            # the web UI: http://localhost:8480/
#   kubectl scale deployment arbutus-guests --replicas 20
# Before you scale the StatefulSet down, run arbutus drain for each pod that will be removed.
apiVersion: v1
kind: ConfigMap
metadata: { name: arbutus }
data:
  ARBUTUS_CLUSTER_LISTEN: "[::]:7480"
  ARBUTUS_CLUSTER_SEEDS: "arbutus-nodes:7480"
  ARBUTUS_CLUSTER_KEY_FILE: /run/secrets/arbutus/cluster.key
  ARBUTUS_WEB_LISTEN: "0.0.0.0:8480"
  ARBUTUS_WEB_TOKEN_FILE: /run/secrets/arbutus/web.token
  # For scenes on a volume, mount it in the pods of the StatefulSet; the guests read them from there.
  # ARBUTUS_WORK_SCENE_ROOTS: /data/scenes
---
# This service provides one DNS name for all nodes, and one for each node.
apiVersion: v1
kind: Service
metadata: { name: arbutus-nodes }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: arbutus, role: node }
  ports:
    - { name: cluster, port: 7480 }
    - { name: cluster-udp, port: 7480, protocol: UDP }
---
# The HTTP API and the web UI.
apiVersion: v1
kind: Service
metadata: { name: arbutus }
spec:
  selector: { app: arbutus, role: node }
  ports:
    - { name: web, port: 8480 }
---
# Each mosaic has two replicas, so only one node may be down at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: arbutus }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: arbutus, role: node } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: arbutus }
spec:
  serviceName: arbutus-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: arbutus, role: node } }
  template:
    metadata: { labels: { app: arbutus, role: node } }
    spec:
      enableServiceLinks: false        # otherwise Kubernetes sets ARBUTUS_… variables for the service
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: arbutus, role: node } }
      containers:
        - name: node
          image: arbutus
          envFrom: [{ configMapRef: { name: arbutus } }]
          env:
            - { name: ARBUTUS_NODE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ARBUTUS_CLUSTER_ADVERTISE, value: "$(ARBUTUS_NODE_NAME).arbutus-nodes:7480" }
            # The data is in a subfolder, because the pod's group can access the volume's root.
            - { name: ARBUTUS_NODE_DATA, value: /var/lib/arbutus/node }
          resources: { requests: { cpu: 2, memory: 4Gi }, limits: { cpu: 2, memory: 4Gi } }
          startupProbe: { httpGet: { path: /healthz, port: 8480 }, periodSeconds: 5, failureThreshold: 120 }
          readinessProbe: { httpGet: { path: /readyz, port: 8480 }, timeoutSeconds: 10 }
          livenessProbe: { httpGet: { path: /healthz, port: 8480 }, timeoutSeconds: 10, failureThreshold: 6 }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: data, mountPath: /var/lib/arbutus }
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /run/secrets/arbutus, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: secrets, secret: { secretName: arbutus, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Gi } } }
---
# Guests may be scaled, evicted and put on spot machines at any time.
apiVersion: apps/v1
kind: Deployment
metadata: { name: arbutus-guests }
spec:
  replicas: 2
  selector: { matchLabels: { app: arbutus, role: guest } }
  template:
    metadata: { labels: { app: arbutus, role: guest } }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: guest
          image: arbutus
          envFrom: [{ configMapRef: { name: arbutus } }]
          env:
            - { name: ARBUTUS_NODE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ARBUTUS_NODE_GUEST, value: "true" }
          resources: { requests: { cpu: 2, memory: 4Gi }, limits: { cpu: 2, memory: 4Gi } }
          readinessProbe: { httpGet: { path: /readyz, port: 8480 }, timeoutSeconds: 10 }
          livenessProbe: { httpGet: { path: /healthz, port: 8480 }, timeoutSeconds: 10, failureThreshold: 6 }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /run/secrets/arbutus, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: secrets, secret: { secretName: arbutus, defaultMode: 0440 } }
