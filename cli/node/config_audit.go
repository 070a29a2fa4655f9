package node

import (
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/audit"
)

// AuditSection is the audit section of a coordinator's configuration file. It controls retention and archiving of the audit log.
type AuditSection struct {
	Keep string `yaml:"keep"` // how long entries are kept; empty keeps them forever
	To   string `yaml:"to"`   // directory, s3://, gs:// or azblob:// URL that completed files are copied to
}

// minAuditKeep is the minimum retention of the audit log, because each file holds one day of entries.
const minAuditKeep = 24 * time.Hour

func (a AuditSection) check(note jobfile.Noter) {
	if d, err := time.ParseDuration(a.Keep); a.Keep != "" && (err != nil || d < minAuditKeep) {
		note("audit.keep", "%q is no duration of a day or more, such as 8760h", a.Keep)
	}
	scheme, _, isURL := strings.Cut(a.To, "://")
	if isURL && scheme != "file" && scheme != "s3" && scheme != "gs" && scheme != "azblob" {
		note("audit.to", "%q is no folder, s3://, gs:// or azblob://", a.To)
	}
}

// rules converts a section that has passed check.
func (a AuditSection) rules() audit.Rules {
	keep, _ := time.ParseDuration(a.Keep) // an empty value gives 0, which keeps everything
	return audit.Rules{To: a.To, Keep: keep}
}
