package cli

import (
	"cmp"
	"runtime"

	"github.com/urfave/cli/v2"

	"cohort/cli/node"
	"cohort/cli/package/systemd"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/atrest"
)

// workerFile is the configuration of a worker.
type workerFile struct {
	ID           string   `yaml:"id"`
	DataDir      string   `yaml:"data_dir"`
	Coordinators []string `yaml:"coordinators"`
	Listen       string   `yaml:"listen"`
	Advertise    string   `yaml:"advertise"`
	Serve        string   `yaml:"serve"` // for replicas of models
	Gossip       string   `yaml:"gossip"`
	Insecure     bool     `yaml:"insecure"`
	TLS          tlsSpec  `yaml:"tls"`
	JoinToken    string   `yaml:"join_token"` // a reference (see secret.Forms); needed until the worker has a certificate
	Cores        int      `yaml:"cores"`
	MemoryMB     int64    `yaml:"memory_mb"`
	Kernels      string   `yaml:"kernels"`
	Metrics      string   `yaml:"metrics"` // HOST:PORT of /metrics; empty: none
	Exec         []string `yaml:"exec"`    // programs that exec stages may run

	Log       string `yaml:"log"`        // least level: debug, info, warn, error
	LogFormat string `yaml:"log_format"` // text or json

	AtRest atrest.Setting `yaml:"at_rest"`
}

func (p *program) workerCommand() *cli.Command {
	c := p.command("worker", "", "run a worker", nodeFlags(), p.worker)
	c.Description = "FILE is YAML; \"cohort job init worker\" prints one. SIGTERM or Ctrl-C hands its tasks back and ends it."
	return c
}

// readWorkerFile reads and checks the file that --config names.
func readWorkerFile(c *cli.Context) (f workerFile, path string, err error) {
	f = workerFile{Listen: node.OwnAddress, Serve: node.OwnAddress, Gossip: node.OwnAddress, Kernels: "auto"}
	path, err = readNodeFile(c, "worker", &f, func(note jobfile.Noter) { checkLog(note, f.Log, f.LogFormat) })
	if err != nil {
		return f, path, err
	}
	f.ID = cmp.Or(c.String("node-id"), f.ID)
	first := ""
	if len(f.Coordinators) > 0 {
		first = f.Coordinators[0]
	}
	return f, path, missingKeys(path, [2]string{"id", f.ID}, [2]string{"data_dir", f.DataDir}, [2]string{"coordinators", first})
}

func (p *program) worker(c *cli.Context) error {
	hangup, stop := notifyHangup()
	defer stop()
	f, path, err := readWorkerFile(c)
	if err != nil {
		return err
	}
	tls, err := p.nodeTLS(path, f.TLS, f.JoinToken, f.DataDir)
	if err != nil {
		return err
	}
	log, err := p.nodeLogger(c, f.Log, f.LogFormat)
	if err != nil {
		return err
	}
	node, err := node.StartWorker(c.Context, node.Worker{
		ID: f.ID, DataDir: f.DataDir, Coordinators: f.Coordinators, Listen: f.Listen, Advertise: f.Advertise, Serve: f.Serve, Gossip: f.Gossip,
		Insecure: f.Insecure, TLS: tls, Cores: f.Cores, MemoryMB: f.MemoryMB, Kernels: f.Kernels, Exec: f.Exec, Metrics: f.Metrics,
		Version: versionText(), Logger: log.Logger, AtRest: f.AtRest,
	})
	if err != nil {
		return err
	}
	// Kernels keep as many threads busy as there are cores: without one more, Go looks
	// after the network every 10 ms only.
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	p.talk("worker %s, members reach it at %s, data in %s", f.ID, node.Addr(), f.DataDir)
	service := systemd.Report(c.Context, p.env, node, log.Logger)
	for {
		select {
		case <-c.Done():
			service.Stop()
			return closingError(node.Stop())
		case <-hangup:
			service.Reload(func() { p.reloadWorker(c, log, &f) })
		}
	}
}
