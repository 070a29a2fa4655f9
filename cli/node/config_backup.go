package node

import (
	"fmt"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
)

// BackupSection is the backup section of a coordinator's configuration file. It makes the leader save snapshots of the cluster.
type BackupSection struct {
	To    string `yaml:"to"`    // destination: a directory, or an s3://, gs:// or azblob:// URL
	Every string `yaml:"every"` // interval between snapshots, such as 24h
	Keep  string `yaml:"keep"`  // how long snapshots are kept, such as 720h; empty keeps them forever
	Key   string `yaml:"key"`   // reference to the secret that encrypts snapshots; the same on every coordinator
}

// minBackupInterval is the shortest time between two backups.
const minBackupInterval = time.Minute

func (b BackupSection) check(note jobfile.Noter) {
	if b == (BackupSection{}) {
		return
	}
	if b.To == "" {
		note("backup", "has no to: a folder, s3://, gs:// or azblob://")
	}
	if d, err := time.ParseDuration(b.Every); err != nil || d < minBackupInterval {
		note("backup.every", "%q is no duration of a minute or more, such as 24h", b.Every)
	}
	if _, err := ParseBackupKeep(b.Keep); b.Keep != "" && err != nil {
		note("backup.keep", "%v", err)
	}
}

// ParseBackupKeep parses how long snapshots are kept.
func ParseBackupKeep(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < backup.LeastKeep {
		return 0, fmt.Errorf("%q is no duration of 24h or more, such as 720h", text)
	}
	return d, nil
}

// schedule converts a section that has passed check.
func (b BackupSection) schedule() backup.Schedule {
	every, _ := time.ParseDuration(b.Every) // 0 if the section is absent
	keep, _ := ParseBackupKeep(b.Keep)      // 0 keeps snapshots forever
	return backup.Schedule{To: b.To, Every: every, Keep: keep, Key: b.Key}
}
