# An Argo CD Application that keeps the cluster in sync with the Git repository.
#
# Argo CD renders the chart without access to the cluster, which has two consequences:
# - The chart would generate new tokens on every render. Create the Secret cohort-tokens first.
# - The chart cannot detect an installation without authentication. For such an installation, set auth.mode to disabled,
#   then optional, then required, and let each sync finish.
# "cohort docs kubernetes" describes both procedures.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: cohort
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.org/learning/cohort.git   # a copy of this repository
    targetRevision: main   # pin a tag or commit, so that the chart and the image change together
    path: cli/package/helm
    helm:
      valueFiles: [values-production.yaml]
      valuesObject:
        image:
          tag: "1.31.0"
        auth:
          mode: required
          existingSecret: cohort-tokens
  destination:
    server: https://kubernetes.default.svc
    namespace: learning
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true]
