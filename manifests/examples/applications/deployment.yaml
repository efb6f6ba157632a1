apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
  namespace: shop
  labels: {team: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: orders}
  template:
    metadata:
      labels: {app: orders, team: shop}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: orders
        # Replace this with your application's image.
        image: localhost/orders:dev
        env:
        - {name: KAFKA_SECRET_DIR, value: /etc/kafka}
        # Kubernetes 1.35 and later copy this label from the node. Without the label, the variable is empty.
        - name: KAFKA_CLIENT_RACK
          valueFrom:
            fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
        resources:
          requests: {cpu: 50m, memory: 256Mi}
          limits: {cpu: "1", memory: 512Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: kafka, mountPath: /etc/kafka, readOnly: true}
        - {name: tmp, mountPath: /tmp}
      volumes:
      - {name: kafka, secret: {secretName: shop.api}}
      - {name: tmp, emptyDir: {}}
