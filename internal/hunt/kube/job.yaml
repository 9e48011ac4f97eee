apiVersion: batch/v1
kind: Job
metadata:
  name: {{.Name}}
  labels: {app.kubernetes.io/managed-by: torture, {{huntLabel}}: {{.Name}}}
  annotations:
    {{commandKey}}: {{quote .Command}}
    {{repositoryKey}}: {{quote .Repository.String}}
    {{seedsKey}}: "{{.Seeds}}"
{{- if .HasSecret}}
    {{hasSecretKey}}: {{.Name}}
{{- end}}
spec:
  completionMode: Indexed
  completions: {{.Pods}}
  parallelism: {{.Pods}}
  # A podFailurePolicy would keep the pod of a lost node from being replaced.
  backoffLimitPerIndex: 10
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {app.kubernetes.io/managed-by: torture, {{huntLabel}}: {{.Name}}}
      # The pod has the only copy of its results.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "false", karpenter.sh/do-not-disrupt: "true"}
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 5
      automountServiceAccountToken: false
      enableServiceLinks: false
      nodeSelector: {kubernetes.io/os: linux, kubernetes.io/arch: {{quote .Arch}}}
      volumes:
        - {name: scratch, emptyDir: {}}
{{- if .EngineImage}}
        - {name: bundle, emptyDir: {}}
        - {name: socket, emptyDir: {}}
        - {name: engine, emptyDir: {}}
{{- if .HasSecret}}
        - {name: secret, secret: {secretName: {{.Name}}}}
{{- end}}
      initContainers:
        - name: engine
          image: {{quote .EngineImage}}
          restartPolicy: Always
{{- if .OfficialEngine}}
          args:
            - sh
            - -ec
            - |
              {{engineScript | indent 14}}
            - engine
            - --host={{socket}}
{{- else}}
          args: [dockerd, "--host={{socket}}"]
{{- end}}
          securityContext: {privileged: true}
          resources:
            requests: {cpu: {{.Workers}}500m, memory: {{.Workers}}Gi}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: socket, mountPath: {{socketDir}}}
            - {name: engine, mountPath: /var/lib/docker}
        - name: prepare
          image: {{quote .Image}}
          command: {{action "prepare"}}
          env:
            - {name: DOCKER_HOST, value: "{{socket}}"}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: socket, mountPath: {{socketDir}}}
            - {name: bundle, mountPath: {{copyDir}}}
{{- if .HasSecret}}
            - {name: secret, mountPath: {{secretDir}}, readOnly: true}
{{- end}}
{{- end}}
      containers:
        - name: {{huntContainer}}
          command: {{action "run"}}
          readinessProbe: {tcpSocket: {port: {{readyPort}}}, periodSeconds: 2}
          terminationMessagePolicy: FallbackToLogsOnError
{{- if .EngineImage}}
          image: {{quote .PodImage}}
          securityContext: {runAsUser: 0}
          env:
            - {name: {{readyVariable}}, value: ":{{readyPort}}"}
            - {name: DOCKER_HOST, value: "{{socket}}"}
          resources:
            requests: {cpu: 250m, memory: {{.Workers}}Gi}
          volumeMounts:
            - {name: scratch, mountPath: {{scratchDir}}}
            - {name: socket, mountPath: {{socketDir}}}
            - {name: bundle, mountPath: {{bundleDir}}}
{{- else}}
          image: {{quote .Image}}
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          env:
            - {name: {{readyVariable}}, value: ":{{readyPort}}"}
            - {name: TMPDIR, value: {{scratchDir}}}
          resources:
            requests: {cpu: {{.Workers}}, memory: {{.Workers}}Gi}
          volumeMounts:
            - {name: scratch, mountPath: {{scratchDir}}}
{{- end}}
