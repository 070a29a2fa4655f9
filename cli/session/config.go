package session

import (
	"path/filepath"
	"strings"
)

// VariableOf returns the environment variable that supplies a flag's value.
func VariableOf(flag string) string {
	return "COHORT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Files returns the paths of the settings files in order of precedence.
func (p *Session) Files() []string {
	files := []string{"cohort.yaml"}
	if home := p.Env["XDG_CONFIG_HOME"]; home != "" {
		return append(files, filepath.Join(home, "cohort", "config.yaml"))
	}
	if home := p.Env["HOME"]; home != "" {
		return append(files, filepath.Join(home, ".config", "cohort", "config.yaml"))
	}
	return files
}
