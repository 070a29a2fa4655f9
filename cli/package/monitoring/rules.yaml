# Prometheus alerting rules. cohort detects most incidents itself and exports them as cohort_alerts. The other rules cover
# failures that cohort cannot report itself. The scrape job for the coordinators must be named "cohort".
groups:
  - name: cohort
    rules:
      - alert: CohortCoordinatorDown
        expr: up{job="cohort"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Coordinator {{ $labels.instance }} is not responding"
          description: "A cluster of three coordinators tolerates the loss of one. Restart the coordinator, or see \"cohort docs high-availability\"."
      - alert: CohortHasNoLeader
        expr: (sum(cohort_raft_leader) or vector(0)) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "cohort has no leader and cannot accept writes"
          description: "A majority of the coordinators must be up and able to reach each other. Run \"cohort doctor\" to find the cause."
      - alert: CohortIncident
        expr: sum by (rule) (cohort_alerts{status="firing"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "cohort: {{ $labels.rule }}"
          description: "Run \"cohort alert list\" to see the incident and \"cohort alert show\" to see what to do. Acknowledging it in cohort resolves this alert."
      - alert: CohortReceiverFails
        expr: max by (receiver) (cohort_alert_receiver_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "cohort cannot notify the receiver {{ $labels.receiver }}"
          description: "Run \"cohort doctor\" to see the receiver's last error."
      - alert: CohortAuditFails
        expr: increase(cohort_audit_failures_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The audit trail of {{ $labels.instance }} cannot be written"
          description: "Check the coordinator's disk and log."
