# Runs the outbox example in the namespace of the cluster from manifests/examples/cluster.yaml. First build the image as
# described in the Dockerfile, and load it onto the nodes in the same way as the Penstock image.
#
#   kubectl apply -f manifests/examples/outbox/kubernetes.yaml
#   kubectl port-forward deployment/outbox-service 8080 &
#   curl -X PUT localhost:8080/orders/1 -d '{"customer": "ann", "amount": 5}'
#   kubectl exec outbox-postgres-0 -- psql -U postgres -c 'TABLE spent'
apiVersion: v1
kind: Secret
metadata:
  name: outbox
stringData:
  POSTGRES_PASSWORD: outbox
  DATABASE_URL: postgres://postgres:outbox@outbox-postgres/postgres
  KAFKA: demo-bootstrap:9092
  LISTEN: :8080
---
apiVersion: v1
kind: Service
metadata:
  name: outbox-postgres
spec:
  clusterIP: None
  selector: {app: outbox-postgres}
  ports: [{port: 5432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: outbox-postgres
spec:
  serviceName: outbox-postgres
  selector: {matchLabels: {app: outbox-postgres}}
  template:
    metadata:
      labels: {app: outbox-postgres}
    spec:
      containers:
      - name: postgres
        image: postgres:17
        envFrom: [{secretRef: {name: outbox}}]
        env: [{name: PGDATA, value: /data/postgres}]
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: outbox-service
spec:
  replicas: 2
  selector: {matchLabels: {app: outbox-service}}
  template:
    metadata:
      labels: {app: outbox-service}
    spec:
      containers:
      - name: service
        image: localhost/outbox
        imagePullPolicy: IfNotPresent
        args: [service]
        envFrom: [{secretRef: {name: outbox}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: outbox-relay
spec:
  # Run one relay. Two would be safe, but they share a transactional ID and would keep fencing each other.
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: outbox-relay}}
  template:
    metadata:
      labels: {app: outbox-relay}
    spec:
      containers:
      - name: relay
        image: localhost/outbox
        imagePullPolicy: IfNotPresent
        args: [relay]
        envFrom: [{secretRef: {name: outbox}}]
---
# A StatefulSet gives the consumers stable names, which they use as static group membership IDs.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: outbox-consumer
spec:
  serviceName: outbox-consumer
  replicas: 2
  selector: {matchLabels: {app: outbox-consumer}}
  template:
    metadata:
      labels: {app: outbox-consumer}
    spec:
      containers:
      - name: consumer
        image: localhost/outbox
        imagePullPolicy: IfNotPresent
        args: [consumer]
        envFrom: [{secretRef: {name: outbox}}]
