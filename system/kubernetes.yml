# Three coalition nodes. A pod's name fixes its identity: coalition-N has the key coalition-N.key of
# the Secret, the address coalition-N.coalition and its own volume. See docs/how-to/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: coalition
  labels: {app.kubernetes.io/name: coalition}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a member is ready only after it has found the others
  selector: {app.kubernetes.io/name: coalition}
  ports:
    - {name: peers, port: 7700}
    - {name: http, port: 9464}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coalition
  labels: {app.kubernetes.io/name: coalition}
spec:
  serviceName: coalition
  replicas: 3
  podManagementPolicy: Parallel # no pod gets ready alone
  selector:
    matchLabels: {app.kubernetes.io/name: coalition}
  template:
    metadata:
      labels: {app.kubernetes.io/name: coalition}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        fsGroupChangePolicy: OnRootMismatch # the node's own files keep mode 0600
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: coalition}
      containers:
        - name: node
          image: localhost/coalition:0.7.0
          workingDir: /var/lib/coalition
          command:
            - sh
            - -ec
            - |
              coalition host configure /etc/coalition/coalition.toml --key /run/coalition/node.key \
                --http 0.0.0.0:9464 --force --json ${FOUND:+--found}
              exec coalition host start --unsupervised --log json node.toml
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: FOUND # this ConfigMap exists only for the first start
              valueFrom:
                configMapKeyRef: {name: coalition-found, key: found, optional: true}
          ports:
            - {name: peers, containerPort: 7700}
            - {name: http, containerPort: 9464}
          startupProbe: # the node reads its log before it answers
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            successThreshold: 7 # 30 s to catch up, before an upgrade or a drain stops the next pod
            timeoutSeconds: 5
          resources: # no CPU limit: a throttled leader misses its heartbeats
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi} # docs/how-to/kubernetes.md says when to raise it
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/coalition}
            - {name: files, mountPath: /etc/coalition, readOnly: true}
            - {name: keys, mountPath: /run/coalition/node.key, subPathExpr: $(POD).key, readOnly: true}
      volumes:
        - name: files
          configMap: {name: coalition-files}
        - name: keys
          secret: {secretName: coalition-keys, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coalition
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: coalition}
---
# Peers authenticate themselves. /status and /metrics ask for nothing, so only monitoring reaches them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coalition
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: coalition}
  ingress:
    - ports: [{port: peers}]
    - ports: [{port: http}]
      from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
