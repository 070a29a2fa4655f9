package cli

import (
	"fmt"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"
)

func (p *program) featureCommand() *cli.Command {
	return &cli.Command{
		Name: "feature", Usage: "inspect and export the student and item features that pipelines computed", HideHelp: true,
		Subcommands: []*cli.Command{p.featureListCommand(), p.featureShowCommand(), p.featureDiffCommand(), p.featureGetCommand(), p.featureExportCommand()},
	}
}

// formatCutoff describes a feature set's cutoff time, given in Unix microseconds. 0 means no cutoff.
func formatCutoff(us int64) string {
	if us == 0 {
		return "all events"
	}
	return "before " + formatMicroseconds(us)
}

// formatMicroseconds formats Unix microseconds as a timestamp. It formats a value before 1990 as a plain number,
// because such a value is unlikely to be a real time.
func formatMicroseconds(us int64) string {
	t := time.UnixMicro(us).UTC()
	if t.Year() < 1990 {
		return strconv.FormatInt(us, 10)
	}
	return t.Format(time.RFC3339)
}

// formatValue formats a feature value for display.
func formatValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "-"
	case float64:
		if v == float64(int64(v)) {
			return strconv.FormatInt(int64(v), 10)
		}
		return strconv.FormatFloat(v, 'g', 5, 64)
	default:
		return oneLine(fmt.Sprint(v))
	}
}
