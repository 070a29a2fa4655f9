package metrics

import (
	"strconv"

	"cohort/coordinator/cluster/explain"
)

// collectDeployments exports each deployed version's traffic percentage, replica counts and gateway measurements.
func (s *scrape) collectDeployments() {
	for k, d := range s.v.Deployments(nil) {
		if k == maxNames {
			return
		}
		live := s.Live(d.Model)
		for _, v := range explain.DeploymentView(s.v, nil, d).Versions {
			labels := []string{d.Model, strconv.Itoa(v.Version)}
			s.put("deployment_traffic_percent", float64(v.Percent), labels...)
			s.put("deployment_replicas_wanted", float64(v.Wanted), labels...)
			s.put("deployment_replicas_ready", float64(v.Ready), labels...)
			l := live[v.Version]
			if l.Requests > 0 {
				s.put("live_error_rate", l.ErrorRate(), labels...)
				s.put("live_p99_seconds", l.P99MS/1000, labels...)
			}
			if l.Answers > 0 {
				s.put("live_calibration_error", l.Calibration(), labels...)
			}
			if l.AUC != nil {
				s.put("live_auc", *l.AUC, labels...)
			}
		}
	}
}

// collectAttempts exports the size of the attempt log.
func (s *scrape) collectAttempts() {
	log := s.v.AttemptLog()
	bytes := int64(0)
	for _, g := range s.v.AttemptSegments(0) {
		bytes += g.Bytes
	}
	s.put("attempt_log_attempts_total", float64(log.Last))
	s.put("attempt_log_unsealed", float64(log.Last-log.Sealed))
	s.put("attempt_log_sealed_bytes", float64(bytes))
}
