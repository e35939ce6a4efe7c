# Lets the nodes of arbutus.yaml run users' Python functions, on Kubernetes 1.33 or later. Build the image with the
# PACKAGES of ../compose/functions.yaml, then:
#   kubectl patch statefulset arbutus --patch-file functions.yaml
# The sandbox needs namespaces, mounts and an uncovered /proc, which the baseline Pod Security Standard forbids.
spec:
  template:
    spec:
      hostUsers: false
      securityContext:
        seccompProfile: { type: Unconfined }
        appArmorProfile: { type: Unconfined }
      containers:
        - name: node
          env: [{ name: ARBUTUS_WORK_PYTHON, value: /usr/bin/python3 }]
          securityContext: { procMount: Unmasked }
