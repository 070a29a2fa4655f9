package preflight

import (
	"context"
	"path/filepath"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/listing"
)

// CheckRows is the number of rows that are read to check an event log, as in "job validate".
const CheckRows = 1000

// NeutralName replaces the name of a log file that is named after a student. An upload's name becomes part of the job
// file, the job ID and the dataset name. Viewers can see these, and an erasure cannot change them.
const NeutralName = "events"

// minDistinctiveIDLength is the minimum length at which a student ID in a file name is recognized, if the file has
// several students. A shorter ID could appear in the name by chance.
const minDistinctiveIDLength = 8

// studentIDs collects the student IDs in a log. It is installed as a mask.Masker's list of erased students, because the
// masker looks up every ID in that list.
type studentIDs map[string]bool

func (ids studentIDs) Has(student string) bool {
	ids[strings.Clone(student)] = true
	return false
}

func (studentIDs) FindMasked(string, string) string { return "" }

// IsNamedAfterStudent reports whether a log's file name contains a student ID. That is the case if the column mapping
// takes the ID from the file name, or if the name contains an ID from the log's first rows.
func IsNamedAfterStudent(ctx context.Context, log decode.File, data jobfile.DataSpec) bool {
	name := log.Name
	if !listing.IsLog(name) || strings.EqualFold(filepath.Ext(name), ".zip") {
		return false // only a plain log file can be packed under a neutral name
	}
	if strings.Contains(data.Columns.Student, "$file") {
		return true
	}
	ids := studentIDs{}
	masker := mask.New(nil)
	masker.Forgotten = ids
	_ = table.Check(ctx, log, newMapper(data, masker), CheckRows) // the job reports what is wrong with the file
	return mask.NewRedactor(func(id string) bool { return ids[id] && (len(ids) == 1 || len(id) >= minDistinctiveIDLength) }).Name(name) != name
}
