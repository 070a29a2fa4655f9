package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/cli/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/bytesize"
)

const (
	estimateLegend  = "~ marks an estimate: a task shared its process with tasks or replicas, used a GPU, or has not reported its usage"
	maxNamedWorkers = 3 // more workers are only counted
)

func (p *program) printStages(stages []wire.StageView) error {
	rows := make([][]string, len(stages))
	for k, s := range stages {
		took := "-"
		if s.Ended > 0 && s.Started > 0 {
			took = formatStageTime(s.Ended - s.Started)
		}
		reason := valueOrDash(oneLine(reasonWithParts(s)))
		rows[k] = []string{s.Name, string(s.Status), formatWorkers(s), took, formatCPUTime(s.Usage), formatPeakMemory(s.Usage), reason}
	}
	if err := p.printTable("STAGE | STATUS | WORKERS | TOOK | CPU | MEMORY | REASON", rows); err != nil {
		return err
	}
	if slices.ContainsFunc(stages, func(s wire.StageView) bool { return isApproximate(s.Usage) }) {
		p.printf("%s\n", estimateLegend)
	}
	return nil
}

func formatWorkers(s wire.StageView) string {
	workers := slices.Clone(s.Workers)
	for _, t := range s.TaskList { // an older coordinator does not list the workers
		if t.Node != "" && !slices.Contains(workers, t.Node) {
			workers = append(workers, t.Node)
		}
	}
	if len(workers) > maxNamedWorkers {
		return plural(len(workers), "worker")
	}
	return valueOrDash(strings.Join(workers, ","))
}

// formatStageTime is like formatDuration for milliseconds, but shows tenths of a second below a minute.
func formatStageTime(ms int64) string {
	d := time.Duration(max(ms, 0)) * time.Millisecond
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Truncate(100*time.Millisecond).Seconds())
	}
	return formatDuration(d)
}

func formatCPUTime(u *wire.StageUsage) string {
	if u == nil {
		return "-"
	}
	return markEstimate(u, formatStageTime(u.CPUMS))
}

func formatPeakMemory(u *wire.StageUsage) string {
	if u == nil || u.PeakBytes == 0 {
		return "-"
	}
	return markEstimate(u, bytesize.Format(u.PeakBytes))
}

func markEstimate(u *wire.StageUsage, figure string) string {
	if isApproximate(u) {
		return "~" + figure
	}
	return figure
}

func isApproximate(u *wire.StageUsage) bool { return u != nil && (u.Estimated || u.Partial) }

// reasonWithParts returns a stage's status reason, preceded by the progress of its trials or folds.
func reasonWithParts(s wire.StageView) string {
	switch parts := progress.PartsLine(s); {
	case parts == "":
		return s.Reason
	case s.Reason == "":
		return parts
	default:
		return parts + "; " + s.Reason
	}
}
