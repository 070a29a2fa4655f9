package privacy

import (
	"strings"

	"cohort/coordinator/wire"
)

// HiddenConsole replaces the console output of a private stage; see wire.ExecSettings.
const HiddenConsole = "the command's output may contain students' data, so only operators can see it"

// IsConsoleOutput reports whether the text of a log line was printed by the command of an exec stage.
func IsConsoleOutput(text string) bool {
	return strings.HasPrefix(text, wire.StdoutPrefix) || strings.HasPrefix(text, wire.StderrPrefix)
}

// PrivateStages has the names of a job's stages whose console output may contain students' data.
type PrivateStages map[string]bool

// FindPrivateStages returns the private stages among those of one job.
func FindPrivateStages(stages []*wire.Stage) PrivateStages {
	private := PrivateStages{}
	for _, s := range stages {
		if s.ExecSettings().Private {
			private[s.Name] = true
		}
	}
	return private
}

// Printed reports whether the command of one of the stages printed a line.
func (p PrivateStages) Printed(line wire.LogLine) bool {
	_, task, _ := strings.Cut(line.Task, "/")
	stage, _, _ := strings.Cut(task, "/")
	return p[stage] && IsConsoleOutput(line.Text)
}

// Hide replaces each run of lines that the stages printed with one notice. A page of lines never becomes empty, which
// clients would take for the end of the log.
func (p PrivateStages) Hide(lines []wire.LogLine) []wire.LogLine {
	shown := []wire.LogLine{}
	for k, line := range lines {
		switch {
		case !p.Printed(line):
			shown = append(shown, line)
		case k == 0 || !p.Printed(lines[k-1]):
			line.Text = HiddenConsole
			shown = append(shown, line)
		}
	}
	return shown
}
