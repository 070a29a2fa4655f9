package node

import (
	"fmt"
	"log/slog"
	"os"

	"cohort/coordinator/jobfile"
)

// Log formats, the values of the log_format key.
const (
	LogText = "text"
	LogJSON = "json"
)

// TLSSection is the tls section of a coordinator's or worker's configuration file.
type TLSSection struct {
	Mode  string   `yaml:"mode"`  // on, off or both; see TLS.Mode for the default
	Names []string `yaml:"names"` // additional host names and addresses at which clients reach the API
	Cert  string   `yaml:"cert"`  // certificate file presented to clients that use one of its names
	Key   string   `yaml:"key"`   // private key file of that certificate
}

func (s TLSSection) settings() TLS {
	return TLS{Mode: s.Mode, Names: s.Names, Cert: s.Cert, Key: s.Key}
}

// readConfigFile decodes the file at path into a struct that holds the defaults, and then calls check.
func readConfigFile(path string, into any, check func(jobfile.Noter)) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read configuration: %w", err)
	}
	return jobfile.ParseChecked(path, text, into, check)
}

// missingKeys returns an error that lists the required keys without a value. Each pair is a key and its value.
func missingKeys(path string, keys ...[2]string) error {
	var faults []jobfile.Fault
	for _, k := range keys {
		if k[1] == "" {
			faults = append(faults, jobfile.Fault{Where: path, Text: k[0] + " is missing"})
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return &jobfile.SpecError{Faults: faults}
}

// checkLog validates the log and log_format keys.
func checkLog(note jobfile.Noter, level, format string) {
	if level != "" && new(slog.Level).UnmarshalText([]byte(level)) != nil {
		note("log", "%q is unknown; known: debug, info, warn, error", level)
	}
	if format != "" && format != LogText && format != LogJSON {
		note("log_format", "%q is unknown; known: text, json", format)
	}
}
