package stage

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/table"
)

// warnOfSharedAccounts returns a warning if the mapping has merged xAPI accounts of several sites.
func warnOfSharedAccounts(read *table.Reader) []string {
	found := read.Accounts()
	if found.SharedNames == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d xAPI account names occur at several sites (%s), so different people count as one student: %s",
		found.SharedNames, found.SiteColumn, adviseOnSites(found, true))}
}

// adviseOnSites returns the setting that keeps the accounts of several sites apart. Only files can join columns.
func adviseOnSites(found table.AccountFindings, isFile bool) string {
	if isFile {
		return fmt.Sprintf("set data.columns.student to '%s', which changes the student IDs", found.Student)
	}
	return fmt.Sprintf("set data.columns.student to a column that includes the site, or select one site with data.filter on %s", found.SiteColumn)
}

// recordSites adds the sites of this run's xAPI accounts to the extraction, and warns if accounts of several sites may be merged.
// An increment does not know the names that earlier runs read, so it warns of any second site.
func (x *extractor) recordSites(read *table.Reader) {
	const maxSites = 2
	if x.a.Stage.CodeLevel() < featurelevel.CheckedGuesses {
		return
	}
	found := read.Accounts()
	for _, site := range found.Sites {
		sum := sha256.Sum256([]byte(site))
		hash := hex.EncodeToString(sum[:8])
		if len(x.made.Sites) < maxSites && !slices.Contains(x.made.Sites, hash) {
			x.made.Sites = append(x.made.Sites, hash)
		}
	}
	isIncrement := x.made.Base != ""
	if found.SharedNames > 0 || (isIncrement && len(x.made.Sites) > 1) {
		isFile := x.source.Kind != "kafka" && x.source.Kind != "postgres"
		x.warnings = append(x.warnings, fmt.Sprintf("the xAPI accounts belong to several sites (%s), and accounts with the same name count as one student: %s",
			found.SiteColumn, adviseOnSites(found, isFile)))
	}
}

// studentSites returns the value of wire.Dataset.Sites for the rows that were read. level is the cluster's feature level. The
// stage's code version does not matter, because the sites do not affect the dataset's ID.
func studentSites(read *table.Reader, level int) *dataplane.StudentSites {
	if level < featurelevel.StudentSites {
		return nil
	}
	return read.StudentSites()
}

// recordStudentSites adds the sites in this run's student IDs to those of the earlier runs, and returns the value of
// wire.Dataset.Sites.
func (x *extractor) recordStudentSites(read *table.Reader) *dataplane.StudentSites {
	sites := studentSites(read, x.a.Level)
	if sites == nil || !table.IncludesSite(x.s.Columns.Student) {
		return sites
	}
	sites.Add(x.earlierSites)
	x.made.StudentSites = sites
	return sites
}
