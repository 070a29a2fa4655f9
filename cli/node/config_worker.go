package node

import (
	"cmp"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/atrest"
)

// WorkerFile is the configuration file of a worker.
type WorkerFile struct {
	ID           string     `yaml:"id"`
	DataDir      string     `yaml:"data_dir"`
	Coordinators []string   `yaml:"coordinators"`
	Listen       string     `yaml:"listen"`
	Advertise    string     `yaml:"advertise"`
	Serve        string     `yaml:"serve"` // address of the model replicas
	Gossip       string     `yaml:"gossip"`
	Insecure     bool       `yaml:"insecure"`
	TLS          TLSSection `yaml:"tls"`
	JoinToken    string     `yaml:"join_token"` // a secret reference (see secret.Forms); needed until the worker has a certificate
	Cores        int        `yaml:"cores"`
	MemoryMB     int64      `yaml:"memory_mb"`
	Kernels      string     `yaml:"kernels"`
	Metrics      string     `yaml:"metrics"` // HOST:PORT of /metrics; empty disables it
	Exec         []string   `yaml:"exec"`    // programs that exec stages may run

	Log       string `yaml:"log"`        // minimum level: debug, info, warn or error
	LogFormat string `yaml:"log_format"` // text or json

	AtRest atrest.Setting `yaml:"at_rest"`
}

// ReadWorkerFile reads and validates the file at path and fills in the defaults. A non-empty id overrides the ID in the file.
func ReadWorkerFile(path, id string) (WorkerFile, error) {
	f := WorkerFile{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress, Kernels: "auto"}
	if err := readConfigFile(path, &f, func(note jobfile.Noter) { checkLog(note, f.Log, f.LogFormat) }); err != nil {
		return f, err
	}
	f.ID = cmp.Or(id, f.ID)
	first := ""
	if len(f.Coordinators) > 0 {
		first = f.Coordinators[0]
	}
	return f, missingKeys(path, [2]string{"id", f.ID}, [2]string{"data_dir", f.DataDir}, [2]string{"coordinators", first})
}

// Worker converts a validated file to the argument of StartWorker. The caller adds the version, the logger and TLS.JoinToken.
func (f *WorkerFile) Worker() Worker {
	return Worker{
		ID: f.ID, DataDir: f.DataDir, Coordinators: f.Coordinators,
		Listen: f.Listen, Advertise: f.Advertise, Serve: f.Serve, Gossip: f.Gossip, Metrics: f.Metrics,
		Insecure: f.Insecure, TLS: f.TLS.settings(), AtRest: f.AtRest,
		Cores: f.Cores, MemoryMB: f.MemoryMB, Kernels: f.Kernels, Exec: f.Exec,
	}
}
