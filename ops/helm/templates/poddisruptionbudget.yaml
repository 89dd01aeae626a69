apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  # Pods that are not ready count as unavailable, so no broker is drained while another one is catching up.
  maxUnavailable: 1
  selector:
    matchLabels: { app: {{ .Release.Name }} }
