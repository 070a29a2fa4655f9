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

// isTimeFeature reports whether a feature holds an event's time.
func isTimeFeature(column string) bool { return column == "first_time" || column == "last_time" }

// formatFeature formats the value of a feature for a table.
func formatFeature(column string, v any) string {
	switch v := v.(type) {
	case nil:
		return "-"
	case float64:
		if isTimeFeature(column) {
			return formatMicroseconds(int64(v))
		}
		return roundNumber(v)
	default:
		return oneLine(fmt.Sprint(v))
	}
}
