# Three brokers: kubectl apply -f ops/kubernetes/actorbroker.yaml. Build the image with ops/Dockerfile and push it to your registry.
# Clients in the cluster connect to actorbroker.NAMESPACE.svc:9092, programs with Akka.Remote to port 9192, and AMQP clients
# (as guest) to port 5672. They need no login, so the NetworkPolicy below decides which pods may connect.
# For logins and TLS, see docs/how-to/security.md.
# Dashboard: kubectl port-forward actorbroker-0 8080, then http://127.0.0.1:8080. Prometheus scrapes /metrics of each pod on port 8080.
# For more brokers, increase replicas. The voters are the first three (docs/how-to/voters.md).
apiVersion: v1
kind: Service
metadata:
  name: actorbroker
spec:
  clusterIP: None
  # Brokers must find each other before they are ready, and a broker that is not ready (see readinessProbe) still serves clients.
  publishNotReadyAddresses: true
  selector: { app: actorbroker }
  ports:
    - { name: kafka, port: 9092 }
    - { name: akka, port: 9192 }
    - { name: amqp, port: 5672 }
    - { name: http, port: 8080 }
    - { name: remote, port: 4053 }
---
# The network plugin of the cluster must enforce NetworkPolicies. Without one that does, give port 4053 TLS (docs/how-to/security.md).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: actorbroker
spec:
  podSelector:
    matchLabels: { app: actorbroker }
  policyTypes: [Ingress]
  ingress:
    # Each program that reaches this port can control the cluster, so only brokers may.
    - from:
        - podSelector: { matchLabels: { app: actorbroker } }
      ports: [{ port: 4053 }]
    # Clients and Prometheus run in this namespace, or in one with a label: kubectl label namespace NAME actorbroker-clients=true
    - from:
        - podSelector: {}
        - namespaceSelector: { matchLabels: { actorbroker-clients: "true" } }
      ports: [{ port: 9092 }, { port: 9192 }, { port: 5672 }, { port: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: actorbroker
spec:
  # Pods that are not ready count as unavailable, so no broker is drained while another one is catching up.
  maxUnavailable: 1
  selector:
    matchLabels: { app: actorbroker }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actorbroker
spec:
  serviceName: actorbroker
  replicas: 3
  # A single voter does not serve clients, so the pods must not wait for each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: actorbroker }
  template:
    metadata:
      labels: { app: actorbroker }
    spec:
      automountServiceAccountToken: false
      # A stopping broker moves its leaderships to other brokers, and flushes and closes its logs.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654 # app, of the base image
        fsGroup: 1654
        # Otherwise each start would give the group access to all files again, also to those with credentials.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: actorbroker }
      containers:
        - name: broker
          image: actorbroker:0.2.0
          args:
            - serve
            - --config
            - /etc/actorbroker/kubernetes.conf
            - --http
            - 0.0.0.0:8080
            - --amqp
            - 0.0.0.0:5672
            - --set
            - amqp.loopback.users=none
            - --set
            - default.replication.factor=3
            - --set
            - min.insync.replicas=2
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # 0, 1, 2, ... (Kubernetes 1.28 and later)
            - name: ACTORBROKER_BROKER_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: ACTORBROKER_HOSTNAME, value: $(POD_NAME).actorbroker }
            - { name: ACTORBROKER_LISTENERS, value: "PLAINTEXT://0.0.0.0:9092,AKKA://0.0.0.0:9192" }
            - { name: ACTORBROKER_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).actorbroker.$(POD_NAMESPACE).svc:9092,AKKA://$(POD_NAME).actorbroker.$(POD_NAMESPACE).svc:9192" }
            - name: ACTORBROKER_QUORUM_VOTERS
              value: 0@actorbroker-0.actorbroker:4053,1@actorbroker-1.actorbroker:4053,2@actorbroker-2.actorbroker:4053
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: akka, containerPort: 9192 }
            - { name: amqp, containerPort: 5672 }
            - { name: http, containerPort: 8080 }
            - { name: remote, containerPort: 4053 }
          # There is no liveness probe: a broker that can't continue exits, and one that recovers its logs after a crash must not be killed.
          # A pod is ready when all replicas on its broker are in sync, and the cluster can do without this broker.
          readinessProbe:
            httpGet: { path: /healthz/can-continue, port: http }
            periodSeconds: 15
            timeoutSeconds: 10
          resources:
            requests: { cpu: "1", memory: 2Gi }
            # The limit includes the page cache, from which consumers read recent records. .NET limits its heap to 75 % of it.
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/actorbroker }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
