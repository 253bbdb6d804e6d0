# Three secured servers. The Secret "consul-fast" must exist; see ../README.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-fast
data:
  server.hcl: |
    server           = true
    bootstrap_expect = 3
    data_dir         = "/var/lib/consul-fast"
    retry_join       = ["consul-fast-0.consul-fast", "consul-fast-1.consul-fast", "consul-fast-2.consul-fast"]
    retry_interval   = "5s"

    ca_file                = "/etc/consul-secrets/ca.pem"
    cert_file              = "/etc/consul-secrets/agent.pem"
    key_file               = "/etc/consul-secrets/agent-key.pem"
    verify_incoming_rpc    = true
    verify_outgoing        = true
    verify_server_hostname = true

    addresses { https = "0.0.0.0" }
    ports { https = 8501 }

    acl {
      enabled                 = true
      default_policy          = "deny"
      restrict_escape_hatches = true
    }

    autopilot { min_quorum = 3 }
    ui_config { enabled = true }
    telemetry {
      prometheus_retention_time = "60s"
      disable_hostname          = true
    }
---
# Gives each pod a DNS name before it is ready, because the servers must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: consul-fast
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: consul-fast }
  ports:
    - { name: rpc, port: 8300 }
---
apiVersion: v1
kind: Service
metadata:
  name: consul-fast-api
spec:
  selector: { app: consul-fast }
  ports:
    - { name: https, port: 8501 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: consul-fast
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: consul-fast }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul-fast
spec:
  serviceName: consul-fast
  replicas: 3
  # No server is ready until all three have started.
  podManagementPolicy: Parallel
  # In a rolling update, gives a restarted server time to catch up before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: { app: consul-fast }
  template:
    metadata:
      labels: { app: consul-fast }
    spec:
      automountServiceAccountToken: false
      # Service links would set CONSUL_FAST_* variables, which the agent reads as settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: consul-fast }
      containers:
        - name: consul-fast
          image: consul-fast:0.7.0
          args:
            - agent
            - -config-file=/etc/consul.d/server.hcl
            - -config-file=/etc/consul-secrets/secrets.hcl
            - -node=$(POD_NAME)
            - -advertise=$(POD_IP)
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: rpc, containerPort: 8300 }
            - { name: gossip-tcp, containerPort: 8301 }
            - { name: gossip-udp, containerPort: 8301, protocol: UDP }
            - { name: https, containerPort: 8501 }
          # This read needs no token, and succeeds only if the server can reach a leader.
          readinessProbe:
            httpGet: { scheme: HTTPS, port: 8501, path: /v1/catalog/services }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/consul.d }
            - { name: secrets, mountPath: /etc/consul-secrets }
            - { name: data, mountPath: /var/lib/consul-fast }
      volumes:
        - name: config
          configMap: { name: consul-fast }
        - name: secrets
          secret: { secretName: consul-fast, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
