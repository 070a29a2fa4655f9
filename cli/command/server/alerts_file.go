package server

import (
	"fmt"
	"os"

	"cohort/coordinator/jobfile"
)

// readAlerts reads a file that contains only an alerts section. It returns the zero value if path is empty.
func readAlerts(path string) (jobfile.AlertsSpec, error) {
	if path == "" {
		return jobfile.AlertsSpec{}, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return jobfile.AlertsSpec{}, fmt.Errorf("read --alerts: %w", err)
	}
	return jobfile.ParseAlerts(path, text)
}
