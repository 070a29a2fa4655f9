package cli

import (
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/audit"
)

// auditSpec is the section audit of a coordinator's file: what becomes of its audit trail.
type auditSpec struct {
	Keep string `yaml:"keep"` // older lines are removed; empty: none is
	To   string `yaml:"to"`   // folder, s3://, gs:// or azblob:// that full files are copied to
}

// leastAudit is the shortest time for which a trail is kept: a file has the lines of a day.
const leastAudit = 24 * time.Hour

func (a auditSpec) check(note jobfile.Noter) {
	if d, err := time.ParseDuration(a.Keep); a.Keep != "" && (err != nil || d < leastAudit) {
		note("audit.keep", "%q is no duration of a day or more, such as 8760h", a.Keep)
	}
	scheme, _, isURL := strings.Cut(a.To, "://")
	if isURL && scheme != "file" && scheme != "s3" && scheme != "gs" && scheme != "azblob" {
		note("audit.to", "%q is no folder, s3://, gs:// or azblob://", a.To)
	}
}

// rules are those of a section that was checked.
func (a auditSpec) rules() audit.Rules {
	keep, _ := time.ParseDuration(a.Keep) // checked; none: nothing is removed
	return audit.Rules{To: a.To, Keep: keep}
}
