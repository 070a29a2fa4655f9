package server

import (
	"cmp"
	"runtime"

	"github.com/urfave/cli/v2"

	"cohort/cli/inprocess"
	"cohort/cli/node"
	"cohort/cli/package/systemd"
	"cohort/cli/session"
)

// WorkerCommand returns the command "cohort worker".
func WorkerCommand(s *session.Session) *cli.Command { return (&program{s}).workerCommand() }

func (p *program) workerCommand() *cli.Command {
	c := p.Command("worker", "", "run a worker", append(nodeFlags(), untilEOFFlag()), p.worker)
	c.Description = `The configuration file is YAML. "cohort job init worker" prints a template. On SIGTERM or
Ctrl-C, the worker returns its tasks to the cluster and exits.`
	return c
}

// readWorkerFile reads and validates the file that --config names.
func readWorkerFile(c *cli.Context) (f node.WorkerFile, path string, err error) {
	if path, err = configPath(c, "worker"); err == nil {
		f, err = node.ReadWorkerFile(path, c.String("node-id"))
		f.Advertise = cmp.Or(c.String("advertise"), f.Advertise)
	}
	return f, path, err
}

func (p *program) worker(c *cli.Context) error {
	c.Context = p.untilEOF(c)
	hangup, stop := notifyHangup()
	defer stop()
	f, path, err := readWorkerFile(c)
	if err != nil {
		return err
	}
	node.TightenCollector(c.Context)
	restoreCollector := node.LimitCollector(f.MemoryMB)
	defer restoreCollector()
	config := f.Worker()
	if config.TLS.JoinToken, err = p.initialJoinToken(path, f.JoinToken, f.DataDir); err != nil {
		return err
	}
	log, err := inprocess.NodeLogger(p.Session, c, f.Log, f.LogFormat)
	if err != nil {
		return err
	}
	config.Version = p.Version
	config.Logger = log.Logger
	n, err := node.StartWorker(c.Context, config)
	if err != nil {
		return err
	}
	// The compute kernels keep one thread per core busy. Without a spare thread, the Go runtime would poll the network
	// only every 10 ms.
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	p.Inform("worker %s, reachable by other workers at %s, data in %s", f.ID, n.Addr(), f.DataDir)
	service := systemd.Report(c.Context, p.Env, n, log.Logger)
	for {
		select {
		case <-c.Done():
			service.Stop()
			return closingError(n.Stop())
		case <-hangup:
			service.Reload(func() { p.reloadWorker(c, log, &f) })
		}
	}
}
