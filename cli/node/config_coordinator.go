package node

import (
	"cmp"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/atrest"
)

// CoordinatorFile is the configuration file of a coordinator.
type CoordinatorFile struct {
	ID      string `yaml:"id"`
	DataDir string `yaml:"data_dir"`
	HTTP    string `yaml:"http"`
	Raft    string `yaml:"raft"`
	Gossip  string `yaml:"gossip"`
	Stream  string `yaml:"stream"`
	Routes  string `yaml:"routes"`
	// Join lists API addresses of the cluster to join. Without it, a coordinator with an empty data directory bootstraps a cluster.
	Join []string `yaml:"join"`
	// Advertise is the host at which other nodes reach this coordinator when http and raft listen on 0.0.0.0.
	Advertise string     `yaml:"advertise"`
	Insecure  bool       `yaml:"insecure"`
	TLS       TLSSection `yaml:"tls"`
	// JoinToken is a secret reference (see secret.Forms). It is needed until the coordinator has a certificate.
	JoinToken string `yaml:"join_token"`
	// AdminToken is a secret reference (see secret.Forms). The token is the same on every coordinator.
	AdminToken string `yaml:"admin_token"`
	// Mask names the key that masks the student IDs in the models' data, as in job files.
	Mask jobfile.MaskSpec `yaml:"mask"`
	// RaftMultiplier scales the timeouts between coordinators. 0 selects the default.
	RaftMultiplier int `yaml:"raft_multiplier"`

	Log       string `yaml:"log"`        // minimum level: debug, info, warn or error
	LogFormat string `yaml:"log_format"` // text or json

	Login  oidc.Config        `yaml:"login"`
	CORS   CORSSection        `yaml:"cors"`
	Alerts jobfile.AlertsSpec `yaml:"alerts"`
	Backup BackupSection      `yaml:"backup"`
	AtRest atrest.Setting     `yaml:"at_rest"`

	Retention RetentionSection `yaml:"retention"`
	Audit     AuditSection     `yaml:"audit"`
}

// ReadCoordinatorFile reads and validates the file at path and fills in the defaults. A non-empty id overrides the ID in the file.
func ReadCoordinatorFile(path, id string) (CoordinatorFile, error) {
	f := CoordinatorFile{HTTP: "127.0.0.1:7070", Raft: "127.0.0.1:7071", Gossip: "127.0.0.1:7072", Stream: "127.0.0.1:7073"}
	if err := readConfigFile(path, &f, f.check); err != nil {
		return f, err
	}
	f.ID = cmp.Or(id, f.ID)
	return f, missingKeys(path, [2]string{"id", f.ID}, [2]string{"data_dir", f.DataDir})
}

func (f *CoordinatorFile) check(note jobfile.Noter) {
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
}

// Coordinator converts a validated file to the argument of StartCoordinator. The caller adds the version, the logger,
// the callbacks and the resolved secrets (AdminToken, MaskKey and TLS.JoinToken).
func (f *CoordinatorFile) Coordinator() Coordinator {
	return Coordinator{
		ID: f.ID, DataDir: f.DataDir,
		HTTP: f.HTTP, Raft: f.Raft, Gossip: f.Gossip, Stream: f.Stream, Routes: f.Routes,
		Join: f.Join, Advertise: f.Advertise, Insecure: f.Insecure, TLS: f.TLS.settings(),
		RaftMultiplier: f.RaftMultiplier, Login: f.Login, Origins: f.CORS.Origins, Alerts: f.Alerts,
		Backups: f.Backup.schedule(), AtRest: f.AtRest, Retention: f.Retention.rules(), Audit: f.Audit.rules(),
	}
}
