package node

import (
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/audit"
	"cohort/dataplane/support/duration"
)

// AuditSection controls the retention and archiving of the audit log.
type AuditSection struct {
	// Keep is how long audit entries are kept, such as `365d`. The minimum is `24h`. Default: forever.
	Keep string `yaml:"keep"`
	// To is a directory, or an `s3://`, `gs://` or `azblob://` URL. Completed audit files are copied there before they are
	// deleted.
	To string `yaml:"to"`
}

// minAuditKeep is the minimum retention of the audit log, because each file holds one day of entries.
const minAuditKeep = 24 * time.Hour

func (a AuditSection) check(note jobfile.Noter) {
	if d, err := duration.Parse(a.Keep); a.Keep != "" && (err != nil || d < minAuditKeep) {
		note("audit.keep", "%q is not a duration of at least one day, such as 365d", a.Keep)
	}
	scheme, _, isURL := strings.Cut(a.To, "://")
	if isURL && scheme != "file" && scheme != "s3" && scheme != "gs" && scheme != "azblob" {
		note("audit.to", "%q is not a directory or an s3://, gs:// or azblob:// URL", a.To)
	}
}

// rules converts a validated section to audit.Rules.
func (a AuditSection) rules() audit.Rules {
	keep, _ := duration.Parse(a.Keep) // an empty value gives 0, which keeps everything
	return audit.Rules{To: a.To, Keep: keep}
}
