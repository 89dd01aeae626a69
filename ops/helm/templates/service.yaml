apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  clusterIP: None
  # Brokers must find each other before they are ready, and a broker that is not ready (see readinessProbe) still serves clients.
  publishNotReadyAddresses: true
  selector: { app: {{ .Release.Name }} }
  ports:
    - { name: kafka, port: 9092 }
    - { name: akka, port: 9192 }
    - { name: amqp, port: 5672 }
    - { name: http, port: 8080 }
    {{- if .Values.schemaRegistry }}
    - { name: registry, port: 8081 }
    {{- end }}
    - { name: remote, port: 4053 }
