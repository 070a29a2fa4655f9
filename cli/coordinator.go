package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cohort/coordinator/auth/keys"

	"github.com/urfave/cli/v2"

	"cohort/cli/node"
	"cohort/cli/package/systemd"
	"cohort/coordinator/api/routes"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/dataplane/atrest"
)

// coordinatorFile is the configuration of a coordinator.
type coordinatorFile struct {
	ID      string `yaml:"id"`
	DataDir string `yaml:"data_dir"`
	HTTP    string `yaml:"http"`
	Raft    string `yaml:"raft"`
	Gossip  string `yaml:"gossip"`
	Stream  string `yaml:"stream"`
	Routes  string `yaml:"routes"`
	// Join are API addresses of the cluster to join; without, an empty data folder begins one.
	Join []string `yaml:"join"`
	// Advertise is the host that others reach it at, where http and raft are 0.0.0.0.
	Advertise string  `yaml:"advertise"`
	Insecure  bool    `yaml:"insecure"`
	TLS       tlsSpec `yaml:"tls"`
	// JoinToken is a reference (see secret.Forms); needed until the coordinator has a certificate.
	JoinToken string `yaml:"join_token"`
	// AdminToken is a reference (see secret.Forms); every coordinator has the same.
	AdminToken string `yaml:"admin_token"`
	// Mask has the key that the students of the models' data are masked with, as in job files.
	Mask jobfile.MaskSpec `yaml:"mask"`
	// RaftMultiplier scales the timeouts between coordinators; 0 is the default.
	RaftMultiplier int `yaml:"raft_multiplier"`

	Log       string `yaml:"log"`        // least level: debug, info, warn, error
	LogFormat string `yaml:"log_format"` // text or json

	Login  oidc.Config        `yaml:"login"`
	CORS   corsSpec           `yaml:"cors"`
	Alerts jobfile.AlertsSpec `yaml:"alerts"`
	Backup backupSpec         `yaml:"backup"`
	AtRest atrest.Setting     `yaml:"at_rest"`

	Retention retentionSpec `yaml:"retention"`
	Audit     auditSpec     `yaml:"audit"`
}

// corsSpec lets pages of other sites ask for predictions, and read and record what students answer.
type corsSpec struct {
	Origins []string `yaml:"origins"` // as browsers send them, such as https://app.example.org
}

func (c corsSpec) check(note jobfile.Noter) {
	for k, origin := range c.Origins {
		if err := routes.CheckOrigin(origin); err != nil {
			note(fmt.Sprintf("cors.origins[%d]", k), "%v", err)
		}
	}
}

// backupSpec has the leader save snapshots of the cluster.
type backupSpec struct {
	To    string `yaml:"to"`    // folder, s3://, gs:// or azblob://
	Every string `yaml:"every"` // such as 24h
	Keep  string `yaml:"keep"`  // old ones are removed after this time, such as 720h; empty: never
	Key   string `yaml:"key"`   // reference to the secret that encrypts them; every coordinator has the same
}

// leastBackup is the shortest time between two backups.
const leastBackup = time.Minute

func (b backupSpec) check(note jobfile.Noter) {
	if b == (backupSpec{}) {
		return
	}
	if b.To == "" {
		note("backup", "has no to: a folder, s3://, gs:// or azblob://")
	}
	if d, err := time.ParseDuration(b.Every); err != nil || d < leastBackup {
		note("backup.every", "%q is no duration of a minute or more, such as 24h", b.Every)
	}
	if _, err := parseKeep(b.Keep); b.Keep != "" && err != nil {
		note("backup.keep", "%v", err)
	}
}

// parseKeep parses how long snapshots are kept.
func parseKeep(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < backup.LeastKeep {
		return 0, fmt.Errorf("%q is no duration of 24h or more, such as 720h", text)
	}
	return d, nil
}

// backups are those of a section that was checked.
func (b backupSpec) backups() backup.Schedule {
	every, _ := time.ParseDuration(b.Every) // checked; none: there is no section
	keep, _ := parseKeep(b.Keep)            // 0: for ever
	return backup.Schedule{To: b.To, Every: every, Keep: keep, Key: b.Key}
}

func (p *program) coordinatorCommand() *cli.Command {
	c := p.command("coordinator", "", "run a coordinator", nodeFlags(), p.coordinator)
	c.Description = "FILE is YAML; \"cohort job init coordinator\" prints one. SIGTERM or Ctrl-C ends it in order."
	return c
}

func nodeFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "config", Usage: "`FILE` of the node (needed)"},
		&cli.StringFlag{Name: "node-id", Usage: "`ID` of the node, in place of that in its file"},
		logFlag("info"), logFormatFlag(),
	}
}

// readNodeFile reads --config into a struct of defaults, and lets check look at it.
func readNodeFile(c *cli.Context, kind string, into any, check func(jobfile.Noter)) (path string, err error) {
	path = c.String("config")
	if path == "" {
		return "", usagef("--config is missing; \"cohort job init %s\" prints a file to start from", kind)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return path, fmt.Errorf("read configuration: %w", err)
	}
	return path, jobfile.ParseChecked(path, text, into, check)
}

// missingKeys lists the required keys that a node's file leaves out.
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

// readCoordinatorFile reads and checks the file that --config names.
func readCoordinatorFile(c *cli.Context) (f coordinatorFile, path string, err error) {
	f = coordinatorFile{HTTP: "127.0.0.1:7070", Raft: "127.0.0.1:7071", Gossip: "127.0.0.1:7072", Stream: "127.0.0.1:7073"}
	path, err = readNodeFile(c, "coordinator", &f, func(note jobfile.Noter) {
		if f.RaftMultiplier < 0 || f.RaftMultiplier > consensus.GreatestMultiplier {
			note("raft_multiplier", "is %d; want 1 to %d", f.RaftMultiplier, consensus.GreatestMultiplier)
		}
		checkLog(note, f.Log, f.LogFormat)
		f.Alerts.Check("alerts", note)
		f.Backup.check(note)
		f.Retention.check(note)
		f.Audit.check(note)
		f.Login.Check("login", note)
		f.CORS.check(note)
	})
	if f.ID = cmp.Or(c.String("node-id"), f.ID); err == nil {
		err = missingKeys(path, [2]string{"id", f.ID}, [2]string{"data_dir", f.DataDir})
	}
	return f, path, err
}

func (p *program) coordinator(c *cli.Context) error {
	hangup, stop := notifyHangup()
	defer stop()
	f, path, err := readCoordinatorFile(c)
	if err != nil {
		return err
	}
	token, err := p.nodeSecret(path, "admin_token", f.AdminToken)
	if err != nil {
		return err
	}
	var mask []byte
	if f.Mask.Key != "" {
		if mask, err = p.maskKey(f.Mask.Key); err != nil {
			return fmt.Errorf("%s: mask.key: %w", path, err)
		}
	}
	tls, err := p.nodeTLS(path, f.TLS, f.JoinToken, f.DataDir)
	if err != nil {
		return err
	}
	log, err := p.nodeLogger(c, f.Log, f.LogFormat)
	if err != nil {
		return err
	}
	joinToken := func() (string, error) { return p.nodeSecret(c.String("config"), "join_token", f.JoinToken) }
	founds := len(f.Join) == 0 && !pki.Exists(f.DataDir)
	node, err := node.StartCoordinator(c.Context, node.Coordinator{
		ID: f.ID, DataDir: f.DataDir, HTTP: f.HTTP, Raft: f.Raft, Gossip: f.Gossip, Stream: f.Stream, Routes: f.Routes, Join: f.Join, Advertise: f.Advertise,
		Insecure: f.Insecure, TLS: tls, Version: versionText(), Logger: log.Logger, AdminToken: token, MaskKey: mask, RaftMultiplier: f.RaftMultiplier, Login: f.Login, Origins: f.CORS.Origins, Alerts: f.Alerts, Backups: f.Backup.backups(), AtRest: f.AtRest, Retention: f.Retention.rules(), Audit: f.Audit.rules(),
		JoinToken: joinToken, Founds: func() bool { return namesNoOthers(c) },
	})
	if err != nil {
		return err
	}
	p.talk("coordinator %s at %s, data in %s", f.ID, node.URL(), f.DataDir)
	path = filepath.Join(f.DataDir, keys.AdminTokenFile)
	if _, err := os.Stat(path); strings.HasPrefix(node.URL(), "https://") && (founds || err == nil) {
		p.talk("the first admin logs in by: cohort login --token-file %s %s", path, strings.TrimPrefix(node.URL(), "https://"))
	}
	service := systemd.Report(c.Context, p.env, node, log.Logger)
	for {
		select {
		case <-c.Done():
			service.Stop()
			node.PrepareStop()
			return closingError(node.Close())
		case err := <-node.Refused():
			service.Stop()
			return errors.Join(err, closingError(node.Close()))
		case <-hangup:
			service.Reload(func() { p.reloadCoordinator(c, node, log, &f) })
		}
	}
}

// namesNoOthers reports whether the file that --config names has no join now: it counts when the coordinator starts next.
func namesNoOthers(c *cli.Context) bool {
	f, _, err := readCoordinatorFile(c)
	return err == nil && len(f.Join) == 0
}

func closingError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("stop: %w", errors.Join(err))
}
