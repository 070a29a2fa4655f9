package state

import (
	"encoding/hex"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// erasedFile is a file that contained data of erased students. No coordinator may keep it or accept it again.
type erasedFile struct {
	Hash  string `json:"hash"`
	Index uint64 `json:"index"` // Raft index of the command that erased it
}

// registerErasures registers students for erasure, and empties their attempts in the tail of the log.
func (t *tx) registerErasures(c wire.ForgetStudents) (string, *wire.Error) {
	var added []*wire.ForgottenStudent
	for k, s := range c.Students {
		if s.ID == "" || len(s.Salt) == 0 {
			return "", refuseWith(wire.CodeInvalid, "students[%d] needs a salt and a hashed student id", k)
		}
		if firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", s.ID) != nil {
			continue
		}
		s.Erased = 0
		s.Redacted = false
		if t.level() < featurelevel.StudentSites {
			s.Exact = false
			s.AccountName = ""
		}
		if t.level() < featurelevel.RoutineErasure {
			s.Deadline = 0
		}
		s.CreateIndex = t.index
		s.ModifyIndex = t.index
		t.put(tableForgotten, &s)
		added = append(added, &s)
	}
	if len(added) == 0 {
		return "", nil
	}
	t.addLookups(c)
	t.emptyTail(added)
	return "", nil
}

// emptyTail empties the students' attempts in the tail of the log. The attempts keep their log positions.
func (t *tx) emptyTail(students []*wire.ForgottenStudent) {
	set := wire.NewForgottenSet(students)
	isInSet := map[string]bool{} // by student; caches set.Has, which hashes the ID
	for _, a := range listRecords[attempt](nil, t.Txn, tableAttempts, "id") {
		isErased, isCached := isInSet[a.Student]
		if !isCached {
			isErased = a.Student != "" && set.Has(a.Student)
			isInSet[a.Student] = isErased
			if isErased && !wire.IsRegularID(a.Student) {
				// A segment that is being sealed may contain this unnormalized ID, which an index lookup would miss.
				t.dropLookup(set.Find(a.Student))
			}
		}
		if isErased {
			placeholder := attempt{Attempt: wire.Attempt{Seq: a.Seq}, Index: a.Index, Appended: a.Appended}
			t.put(tableAttempts, &placeholder)
		}
	}
}

// forgottenSalts returns the distinct salts of all erased students. Students who were submitted in the same list share
// a salt.
func forgottenSalts(txn *memdb.Txn) (salts [][]byte) {
	// The index is ordered by salt. Read one student per salt, and skip the others.
	lowerBound := ""
	for {
		it := must(txn.LowerBound(tableForgotten, "salt", lowerBound))
		student, ok := it.Next().(*wire.ForgottenStudent)
		if !ok {
			return salts
		}
		salts = append(salts, student.Salt)
		lowerBound = hex.EncodeToString(student.Salt) + "\x01" // sorts after all keys that begin with this salt
	}
}

// isForgotten reports whether a student is registered for erasure.
func isForgotten(txn *memdb.Txn, salts [][]byte, student string) bool {
	for _, salt := range salts {
		hashedID := wire.HashStudent(salt, student)
		if firstRecord[wire.ForgottenStudent](txn, tableForgotten, "id", hashedID) != nil {
			return true
		}
	}
	return false
}

// noteCleanedDisk records the log index up to which a coordinator has removed erased data from its disk.
func (t *tx) noteCleanedDisk(c wire.CleanedDisk) (string, *wire.Error) {
	old := firstRecord[wire.CleanedDisk](t.Txn, tableCleanedDisks, "id", c.Coordinator)
	if old != nil && old.Through >= c.Through {
		return "", nil
	}
	if c.Leftovers < t.view().LeftoversThrough() {
		return "", nil // the coordinator will see the new entries, and report again
	}
	c.Leftovers = 0
	c.CreateIndex = t.index
	c.ModifyIndex = t.index
	t.put(tableCleanedDisks, &c)
	return "", nil
}

// IsForgotten reports whether a student is registered for erasure. student is the application's plain ID, not a hash.
func (v *View) IsForgotten(student string) bool {
	return isForgotten(v.txn, forgottenSalts(v.txn), student)
}

// ForgottenStudent returns a student's erasure record. student is the application's plain ID, not a hash.
func (v *View) ForgottenStudent(student string) (*wire.ForgottenStudent, bool) {
	for _, salt := range forgottenSalts(v.txn) {
		hashedID := wire.HashStudent(salt, student)
		if record := firstRecord[wire.ForgottenStudent](v.txn, tableForgotten, "id", hashedID); record != nil {
			return record, true
		}
	}
	return nil, false
}

// ForgottenAccounts returns the erasure records that were requested by the name of an xAPI account, without its site.
func (v *View) ForgottenAccounts(name string) (records []*wire.ForgottenStudent) {
	for _, salt := range forgottenSalts(v.txn) {
		records = append(records, allRecords[wire.ForgottenStudent](v, nil, tableForgotten, "account", wire.HashStudent(salt, name))...)
	}
	return records
}

func accountNameKey(f *wire.ForgottenStudent) []byte {
	if f.AccountName == "" {
		return nil
	}
	return textKey(f.AccountName)
}

// ForgottenStudents lists the students who are registered for erasure, ordered by hashed ID. Frequent work must use
// ErasureSummary instead, because this list only grows.
func (v *View) ForgottenStudents(w *Watch) []*wire.ForgottenStudent {
	return allRecords[wire.ForgottenStudent](v, w, tableForgotten, "id")
}

// IsErased reports whether a file contained data of erased students.
func (v *View) IsErased(hash string) bool {
	return firstRecord[erasedFile](v.txn, tableErasedFiles, "id", hash) != nil
}

// ErasedFiles lists the hashes of the files that contained data of erased students.
func (v *View) ErasedFiles() (hashes []string) {
	for e := range eachRecord[erasedFile](v, tableErasedFiles, "id") {
		hashes = append(hashes, e.Hash)
	}
	return hashes
}

// CleanedDisks lists the coordinators whose disks were cleaned, by name.
func (v *View) CleanedDisks() []*wire.CleanedDisk {
	return allRecords[wire.CleanedDisk](v, nil, tableCleanedDisks, "id")
}

// CachedOutputs returns the outputs of each cached result and of each series' latest result, as maps from output name
// to hash.
func (v *View) CachedOutputs() (all []map[string]string) {
	for cached := range eachRecord[wire.CachedResult](v, tableCachedResults, "id") {
		all = append(all, cached.Outputs)
	}
	for latest := range eachRecord[wire.LatestResult](v, tableLatestResults, "id") {
		all = append(all, latest.Outputs)
	}
	return all
}

// AllVersions lists the versions of all models.
func (v *View) AllVersions() []*wire.ModelVersion {
	return allRecords[wire.ModelVersion](v, nil, tableVersions, "id")
}
