package server

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/inprocess"
	"cohort/cli/node"
	"cohort/cli/package/systemd"
	"cohort/cli/session"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/ops/keys"
)

// CoordinatorCommand returns the command "cohort coordinator".
func CoordinatorCommand(s *session.Session) *cli.Command { return (&program{s}).coordinatorCommand() }

func (p *program) coordinatorCommand() *cli.Command {
	c := p.Command("coordinator", "", "run a coordinator", append(nodeFlags(), untilEOFFlag()), p.coordinator)
	c.Description = `The configuration file is YAML. "cohort job init coordinator" prints a template. SIGTERM or
Ctrl-C shuts the coordinator down gracefully.`
	return c
}

func nodeFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "config", Usage: "configuration `FILE` (required)"},
		&cli.StringFlag{Name: "node-id", Usage: "node `ID`; overrides the id in the configuration file"},
		&cli.StringFlag{Name: "advertise", Usage: "`HOST` at which other nodes reach this node; overrides advertise in the configuration file"},
		inprocess.LogFlag("info"), inprocess.LogFormatFlag(),
	}
}

// configPath returns the value of --config, which is required. The kind is "coordinator" or "worker".
func configPath(c *cli.Context, kind string) (string, error) {
	path := c.String("config")
	if path == "" {
		return "", exitcode.Usagef("--config is required; run \"cohort job init %s\" to print a template", kind)
	}
	return path, nil
}

// readCoordinatorFile reads and validates the file that --config names.
func readCoordinatorFile(c *cli.Context) (f node.CoordinatorFile, path string, err error) {
	if path, err = configPath(c, "coordinator"); err == nil {
		f, err = node.ReadCoordinatorFile(path, c.String("node-id"))
		f.Advertise = cmp.Or(c.String("advertise"), f.Advertise)
	}
	return f, path, err
}

func (p *program) coordinator(c *cli.Context) error {
	c.Context = p.untilEOF(c)
	hangup, stop := notifyHangup()
	defer stop()
	f, path, err := readCoordinatorFile(c)
	if err != nil {
		return err
	}
	config := f.Coordinator()
	if config.AdminToken, err = p.nodeSecret(path, "admin_token", f.AdminToken); err != nil {
		return err
	}
	resolve := func(key, reference string) (string, error) { return p.nodeSecret(path, key, reference) }
	if config.StaticTokens, err = f.StaticTokens.Resolve(resolve); err != nil {
		return err
	}
	if f.Mask.Key != "" {
		if config.MaskKey, err = p.MaskKey(f.Mask.Key); err != nil {
			return fmt.Errorf("%s: mask.key: %w", path, err)
		}
	}
	if config.TLS.JoinToken, err = p.initialJoinToken(path, f.JoinToken, f.DataDir); err != nil {
		return err
	}
	log, err := inprocess.NodeLogger(p.Session, c, f.Log, f.LogFormat)
	if err != nil {
		return err
	}
	config.Version = p.Version
	config.Logger = log.Logger
	config.Bootstraps = func() bool { return hasNoJoinAddresses(c) }
	config.JoinToken = func() (string, error) { return p.nodeSecret(c.String("config"), "join_token", f.JoinToken) }
	bootstraps := len(f.Join) == 0 && !pki.Exists(f.DataDir) && f.StaticTokens.Admin == ""
	node.RelaxCollector(c.Context)
	restoreCollector := node.LimitCollector(f.MemoryMB)
	defer restoreCollector()
	n, err := node.StartCoordinator(c.Context, config)
	if err != nil {
		return err
	}
	p.Inform("coordinator %s at %s, data in %s", f.ID, n.URL(), f.DataDir)
	if p.Format == "json" {
		if err := p.PrintJSON(map[string]string{"id": f.ID, "addr": n.URL()}); err != nil {
			return errors.Join(err, closingError(n.Close()))
		}
	}
	addr, hasTLS := strings.CutPrefix(n.URL(), "https://")
	var tokenChecks <-chan time.Time // a new cluster writes the token's file only after it has elected a leader
	if hasTLS {
		if announced := p.announceLogin(f.DataDir, addr); !announced && bootstraps {
			tokenChecks = time.Tick(tokenCheckInterval)
		}
	}
	service := systemd.Report(c.Context, p.Env, n, log.Logger)
	for {
		select {
		case <-c.Done():
			service.Stop()
			n.PrepareStop()
			return closingError(n.Close())
		case err := <-n.Refused():
			service.Stop()
			return errors.Join(err, closingError(n.Close()))
		case <-hangup:
			service.Reload(func() { p.reloadCoordinator(c, n, log, &f) })
		case <-tokenChecks:
			if p.announceLogin(f.DataDir, addr) {
				tokenChecks = nil
			}
		}
	}
}

// tokenCheckInterval is how often a new cluster's coordinator looks for the first admin's token.
const tokenCheckInterval = 100 * time.Millisecond

// announceLogin prints the first admin's login command if the token's file exists, and reports whether it has printed it.
func (p *program) announceLogin(dataDir, addr string) bool {
	path := filepath.Join(dataDir, keys.AdminTokenFile)
	if _, err := os.Stat(path); err != nil {
		return false
	}
	p.Inform("to log in as the first admin, run: cohort login --token-file %s %s", path, addr)
	return true
}

// hasNoJoinAddresses rereads the configuration file and reports whether it has no join addresses. It rereads the file
// because the coordinator will use the current contents at its next start.
func hasNoJoinAddresses(c *cli.Context) bool {
	f, _, err := readCoordinatorFile(c)
	return err == nil && len(f.Join) == 0
}

func closingError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("stop: %w", errors.Join(err))
}
