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

// TLSSection configures the encryption and authentication of connections. See `cohort docs tls`.
type TLSSection struct {
	// Mode is the TLS mode: `on`, `off` or `both`. With `both`, the node also accepts connections without TLS, so that a
	// running cluster can migrate to TLS. By default, TLS is on with a join token or a cluster certificate. Unless
	// `insecure` is set, it is also on with `static_tokens`, or if other machines can reach a coordinator without `join`.
	Mode string `yaml:"mode"`
	// Names lists additional host names and IP addresses at which clients reach a coordinator's API. Without TLS, a loopback
	// listener also accepts these names.
	Names []string `yaml:"names"`
	// Cert is the path of your own server certificate (coordinators only). If a client connects to a host name in this
	// certificate, the coordinator presents this certificate instead of the cluster's certificate.
	Cert string `yaml:"cert"`
	// Key is the path of the private key for `tls.cert`.
	Key string `yaml:"key"`
	// PlainAPI makes a coordinator's API port also accept connections without TLS, for a proxy that terminates TLS.
	// Requests on these connections need a token, except while `tls.mode` is `both`.
	PlainAPI bool `yaml:"plain_api"`
}

func (s TLSSection) settings() TLS {
	return TLS{Mode: s.Mode, Names: s.Names, Cert: s.Cert, Key: s.Key, PlainAPI: s.PlainAPI}
}

// readConfigFile decodes the file at path into a struct that already holds the defaults, and then calls check.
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
