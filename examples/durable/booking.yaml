# The booking service on Kubernetes: three pods, and their access to the AspenCluster "demo" in the
# same namespace. See docs/actors/durable.md.
apiVersion: aspen.io/v1beta1
kind: AspenClient
metadata:
  name: booking
spec:
  cluster: demo
  access:
  - {prefix: /apps/default/booking/, access: ReadWrite}
---
apiVersion: v1
kind: Service
metadata:
  name: booking
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: booking}
  ports:
  - {name: actors, port: 7000}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: booking
spec:
  serviceName: booking
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: booking}
  template:
    metadata:
      labels: {app: booking}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: booking
        image: booking:1
        args: [serve, "$(POD_IP):7000"]
        env:
        - name: POD_IP
          valueFrom:
            fieldRef: {fieldPath: status.podIP}
        - name: BOOKING_SECRET
          valueFrom:
            secretKeyRef: {name: booking-peers, key: secret}
        # List every pod: the command-line client has no address, so it dials only these names.
        - name: BOOKING_PEERS
          value: booking-0.booking:7000,booking-1.booking:7000,booking-2.booking:7000
        - {name: BOOKING_STORE, value: "demo-client.default.svc:2379"}
        - {name: BOOKING_TLS, value: /etc/aspen}
        - {name: BOOKING_PREFIX, value: /apps/default/booking/}
        ports:
        - {name: actors, containerPort: 7000}
        readinessProbe:
          tcpSocket: {port: actors}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: aspen, mountPath: /etc/aspen, readOnly: true}
      volumes:
      - name: aspen
        secret: {secretName: booking}
