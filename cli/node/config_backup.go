package node

import (
	"fmt"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/dataplane/support/duration"
)

// BackupSection makes the leader save snapshots of the whole cluster periodically. See `cohort docs backup`.
type BackupSection struct {
	// To is the destination: a directory, or an `s3://`, `gs://` or `azblob://` URL.
	To string `yaml:"to"`
	// Every is the interval between snapshots, such as `24h`. The minimum is `1m`.
	Every string `yaml:"every"`
	// Keep is how long snapshots are kept, such as `30d`. The minimum is `24h`. Default: forever.
	Keep string `yaml:"keep"`
	// Key is a secret reference to the key that encrypts snapshots. It has the same format as `at_rest.key`, and must be
	// the same on every coordinator. With `at_rest`, it is required, and `none` chooses unencrypted snapshots.
	Key string `yaml:"key"`
}

// minBackupInterval is the shortest time between two backups.
const minBackupInterval = time.Minute

func (b BackupSection) check(note jobfile.Noter) {
	if b == (BackupSection{}) {
		return
	}
	if b.To == "" {
		note("backup", "requires the key \"to\": a directory or an s3://, gs:// or azblob:// URL")
	}
	if d, err := duration.Parse(b.Every); err != nil || d < minBackupInterval {
		note("backup.every", "%q is not a duration of at least one minute, such as 24h", b.Every)
	}
	if _, err := ParseBackupKeep(b.Keep); b.Keep != "" && err != nil {
		note("backup.keep", "%v", err)
	}
}

// ParseBackupKeep parses how long snapshots are kept.
func ParseBackupKeep(text string) (time.Duration, error) {
	d, err := duration.Parse(text)
	if err != nil || d < backup.MinKeep {
		return 0, fmt.Errorf("%q is not a duration of at least 24h, such as 30d", text)
	}
	return d, nil
}

// schedule converts a validated section to a backup.Schedule.
func (b BackupSection) schedule() backup.Schedule {
	every, _ := duration.Parse(b.Every) // 0 if the section is absent
	keep, _ := ParseBackupKeep(b.Keep)  // 0 keeps snapshots forever
	return backup.Schedule{To: b.To, Every: every, Keep: keep, Key: b.Key}
}
