# Alerts for Prometheus. cohort finds most incidents itself and says them in cohort_alerts, so that only what it can't say when it
# is down has a rule of its own. The jobs of Prometheus that scrape coordinators are named cohort.
groups:
  - name: cohort
    rules:
      - alert: CohortCoordinatorDown
        expr: up{job="cohort"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Coordinator {{ $labels.instance }} does not answer"
          description: "Of three, one may be lost. Start it again, or see \"cohort docs high-availability\"."
      - alert: CohortHasNoLeader
        expr: (sum(cohort_raft_leader) or vector(0)) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "cohort takes no writes"
          description: "Fewer than half of the coordinators are up and reach each other. \"cohort doctor\" says what is missing."
      - alert: CohortIncident
        expr: sum by (rule) (cohort_alerts{status="firing"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "cohort: {{ $labels.rule }}"
          description: "\"cohort alert list\" says what it is, and \"cohort alert show\" what to do. Who acknowledges it there ends this alert."
      - alert: CohortAuditFails
        expr: increase(cohort_audit_failures_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The audit trail of {{ $labels.instance }} can't be written"
          description: "Look at its disk and its log."
