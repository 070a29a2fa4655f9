# An Argo CD Application that keeps the cluster in sync with the Git repository.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: cohort
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.org/learning/cohort.git   # a copy of this repository
    targetRevision: main
    path: cli/package/helm
    helm:
      valueFiles: [values-production.yaml]
  destination:
    server: https://kubernetes.default.svc
    namespace: learning
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true]
