package session

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// VariableOf returns the environment variable that supplies a flag's value.
func VariableOf(flag string) string {
	return "COHORT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Files returns the paths of the settings files in order of precedence.
func (p *Session) Files() []string {
	var files []string
	if !isOffLimits(".") {
		files = append(files, "cohort.yaml")
	}
	if dir := p.configDir(); dir != "" {
		files = append(files, filepath.Join(dir, "config.yaml"))
	}
	return files
}

// configDir returns the directory of the user's settings and logins, or "" if the user has no such directory.
func (p *Session) configDir() string {
	if home := p.Env["XDG_CONFIG_HOME"]; home != "" {
		return filepath.Join(home, "cohort")
	}
	if home := p.Env["HOME"]; home != "" && !isOffLimits(home) {
		return filepath.Join(home, ".config", "cohort")
	}
	return ""
}

// isOffLimits reports whether this user may not enter a directory, which therefore has none of the user's settings.
// "sudo -u" keeps the caller's working directory, such as /root, and setpriv also keeps HOME.
func isOffLimits(dir string) bool {
	_, err := os.Stat(dir + "/.") // unlike the directory's own name, "." needs permission to search the directory
	return errors.Is(err, fs.ErrPermission)
}
