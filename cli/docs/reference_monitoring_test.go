package docs_test

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/metrics"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/service/admission"
	"cohort/worker"
)

func writeAlerts(t *testing.T, b *strings.Builder) {
	b.WriteString(backquoted(`# Alert conditions

This page lists the conditions that an alert rule can watch, and what to do when each alert fires. Every condition has a
default rule, so alerts need no configuration. [Monitoring](monitoring.md) explains notifications and silences, and the
[configuration reference](configuration.md#alert-rules-and-receivers-alerts) lists the keys of rules and receivers.

## Default rules
`))
	writeHeader(b, "Condition (`when`)", "Delay (`for`)", "Grouped by (`group`)", "Reminder interval (`again`)")
	for _, r := range jobfile.DefaultAlertRules() {
		writeRow(b, fmt.Sprintf("[`%s`](#%[1]s)", r.When), cmp.Or(codeList(r.For), "none"), codeList(r.Group...), codeList(r.Again))
	}
	comments := commentsOf(t, "cohort/coordinator/jobfile")
	for _, when := range jobfile.AlertConditions() {
		text := paragraphsOf(comments[strconv.Quote(when)])
		if len(text) != 2 {
			t.Fatalf("the comment of the condition %s needs two paragraphs: what it means, and what to do", when)
		}
		fmt.Fprintf(b, "\n## `%s`\n\nThis alert %s\n\n%s\n", when, text[0], text[1])
	}
}

func writeMetrics(t *testing.T, b *strings.Builder) {
	b.WriteString(backquoted(`# Prometheus metrics

This page lists the metrics that cohort exports at ´GET /metrics´. Every coordinator serves that path, and so does a worker
whose configuration file sets ´metrics´. [Monitoring](monitoring.md) explains how to scrape them.
`))
	all := describedMetrics()
	maps.Copy(all, declaredMetrics(t))
	for _, group := range []struct{ heading, text, pattern string }{
		{"Machine metrics", "Every node exports these metrics, and the standard `go_*` and `process_*` metrics.", "machine_"},
		{"Raft and audit metrics", "Every coordinator exports these metrics.", "raft_|state_|audit_"},
		{"Erasure metrics", "Coordinators export these metrics when they [erase students](erasure.md).", "erasure_"},
		{"Gateway request and latency metrics", "Every coordinator exports these metrics for its own gateway.", "gateway_"},
		{"Overload metrics", "Every coordinator exports these metrics for its own HTTP API.", "http_"},
		{"Worker metrics", "Every worker exports these metrics.", "worker_(tasks|offered|registered|draining)"},
		{"GPU metrics", "Workers export these metrics for [each GPU](gpu.md#gpu-monitoring). An unsupported reading has no series.", "gpu_"},
		{"Replica metrics", "Each model replica exports these metrics on its own port, not on the worker's `metrics` port.", "replica_"},
		{"Cluster, training and model metrics", "Only the leader exports these metrics, so that sums across coordinators are correct. " +
			"The labels `job_name` and `job_id` are limited to the newest 100 names or jobs.", ""},
	} {
		fmt.Fprintf(b, "\n## %s\n\n%s\n", group.heading, group.text)
		writeHeader(b, "Metric", "Type", "Labels", "Description")
		inGroup := regexp.MustCompile("^cohort_(" + group.pattern + ")")
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if m := all[name]; inGroup.MatchString(name) {
				writeRow(b, codeList(name), m.kind, codeList(regexp.MustCompile(`\w+`).FindAllString(m.labels, -1)...), m.help)
				delete(all, name)
			}
		}
	}
}

type metric struct{ kind, labels, help string }

// describedMetrics returns the metrics of the collectors that need no running node. All of them are counters or gauges.
func describedMetrics() map[string]metric {
	descs := make(chan *prometheus.Desc, 1000)
	machine.Registry(".", metrics.New(metrics.Source{}), admission.New().Metrics(), new(worker.Node).Metrics()).Describe(descs)
	new(worker.Node).GPUMetrics().Describe(descs)
	close(descs)
	all, fields := map[string]metric{}, regexp.MustCompile(`fqName: "(cohort_\w+)", help: "([^"]*)".*variableLabels: \{(.*?)\}`)
	for d := range descs {
		if m := fields.FindStringSubmatch(d.String()); m != nil {
			all[m[1]] = metric{"gauge", m[3], m[2]}
			if strings.HasSuffix(m[1], "_total") {
				all[m[1]] = metric{"counter", m[3], m[2]}
			}
		}
	}
	return all
}

// declaredMetrics parses the remaining metrics from the source code, because their collectors exist only in a running
// service.
func declaredMetrics(t *testing.T) map[string]metric {
	declaration := regexp.MustCompile(`(?s)(?:\.(Counter|Gauge|Histogram)Opts\{\s*Name: +|gauge\()"(cohort_\w+)",\s*(?:Help: +)?"([^"]*)"` +
		`(?:, func|(.*?)\n\t+\}(?:, \[\]string\{(.*?)\})?(?:\)|, func))`)
	all := map[string]metric{}
	for _, file := range []string{"coordinator/serving/gateway/metrics.go", "coordinator/ops/audit/audit.go", "coordinator/cluster/consensus/metrics.go", "coordinator/ops/erasure/metrics.go", "worker/serve/metrics.go"} {
		source := read(t, "../../"+file)
		found := declaration.FindAllStringSubmatch(source, -1)
		if want := strings.Count(source, `"cohort_`); len(found) != want {
			t.Errorf("%s: recognized %d declarations of metrics, want %d", file, len(found), want)
		}
		for _, m := range found {
			if strings.Contains(m[4], "ConstLabels") {
				m[5] = "model version " + m[5]
			}
			all[m[2]] = metric{strings.ToLower(cmp.Or(m[1], "gauge")), m[5], m[3]}
		}
	}
	return all
}
