package job

import (
	"slices"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/progress"
	"cohort/cli/report"
	"cohort/coordinator/wire"
)

func (p *program) printStages(stages []wire.StageView) error {
	rows := make([][]string, len(stages))
	for k, s := range stages {
		took := "-"
		if s.Ended > 0 && s.Started > 0 {
			took = report.FormatStageTime(s.Ended - s.Started)
		}
		reason := humanize.ValueOrDash(humanize.OneLine(reasonWithParts(s)))
		rows[k] = []string{
			s.Name, string(s.Status), formatWorkers(s), took, report.FormatCPUTime(s.Usage),
			report.FormatPeakMemory(s.Usage), reason,
		}
	}
	if err := p.PrintTable("STAGE | STATUS | WORKERS | TOOK | CPU | MEMORY | REASON", rows); err != nil {
		return err
	}
	if slices.ContainsFunc(stages, func(s wire.StageView) bool { return report.IsApproximate(s.Usage) }) {
		p.Printf("%s\n", report.EstimateLegend)
	}
	return nil
}

func formatWorkers(s wire.StageView) string {
	if len(s.Workers) > report.MaxNamedWorkers {
		return humanize.Plural(len(s.Workers), "worker")
	}
	return humanize.ValueOrDash(strings.Join(s.Workers, ","))
}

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
