package wire

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// ForgottenStudent records a request to erase a student. The record does not reveal the student's id, but anyone who
// has an id can check whether it matches.
type ForgottenStudent struct {
	Salt []byte `json:"salt"` // salt of the hashes
	ID   string `json:"id"`   // hash of the student's id; see HashStudent
	// Masked has hashes of the student's masked ids in datasets, one per mask key; see HashMasked.
	Masked    []string `json:"masked"`
	Requested int64    `json:"requested_ms"`
	// Erased is the time from which nothing that the state references contains the student's data; 0 if the erasure is not
	// finished.
	Erased int64 `json:"erased_ms,omitempty"`
	// Redacted is set once the id is also gone from file names and messages, from LevelSafeguards on.
	Redacted bool `json:"redacted,omitempty"`
	Meta
}

// hashBytes is how many bytes of an HMAC are used: two of a million students have the same hash with a
// probability below 1e-26.
const hashBytes = 16

// HashStudent returns the hash of an id as the application writes it.
func HashStudent(salt []byte, student string) string { return hashWith(salt, value.StoredID(student)) }

// HashMasked returns the hash of an id as a data set has it. mask is the fingerprint of its mask key.
func HashMasked(salt []byte, mask, masked string) string { return hashWith(salt, mask+"/"+masked) }

func hashWith(salt []byte, text string) string {
	h := hmac.New(sha256.New, salt)
	h.Write([]byte(text))
	return hex.EncodeToString(h.Sum(nil)[:hashBytes])
}

// ForgottenSet recognises forgotten students. It does not change, and a nil set has none.
type ForgottenSet struct {
	salts   []string
	records map[string]string // hash of an id or of a masked id → id of the record
}

// NewForgottenSet returns the set of the students.
func NewForgottenSet(students []*ForgottenStudent) *ForgottenSet {
	s, salts := &ForgottenSet{records: map[string]string{}}, map[string]bool{}
	for _, f := range students {
		if salt := string(f.Salt); !salts[salt] {
			salts[salt] = true
			s.salts = append(s.salts, salt)
		}
		s.records[f.ID] = f.ID
		for _, masked := range f.Masked {
			s.records[masked] = f.ID
		}
	}
	return s
}

// Has reports whether a student, whose id is as the application writes it, is forgotten.
func (s *ForgottenSet) Has(student string) bool { return s.Find(student) != "" }

// Find returns the id of a student's record, or "" if the student is not forgotten.
func (s *ForgottenSet) Find(student string) string {
	return s.find(func(salt []byte) string { return HashStudent(salt, student) })
}

// FindMasked returns the id of a student's record, whose id is masked with the key of a fingerprint; empty: the
// student is not forgotten.
func (s *ForgottenSet) FindMasked(mask, masked string) string {
	return s.find(func(salt []byte) string { return HashMasked(salt, mask, masked) })
}

func (s *ForgottenSet) find(hash func(salt []byte) string) string {
	if s == nil {
		return ""
	}
	for _, salt := range s.salts {
		if id := s.records[hash([]byte(salt))]; id != "" {
			return id
		}
	}
	return ""
}

// ForgetStudents begins to forget students. Their attempts in the state are gone at once, and further ones
// are not taken. Students who are forgotten already are left out.
type ForgetStudents struct {
	Students []ForgottenStudent `json:"students"`
	// Lookups are set from LevelScale on, for the students whose ids the leader was given. They are ignored unless LookupKey
	// is the LookupKeyID of the state's audit key.
	Lookups   []ErasureLookup `json:"lookups,omitempty"`
	LookupKey string          `json:"lookup_key,omitempty"`
}

// Erase takes out of the state what leads to data of forgotten students.
type Erase struct {
	// Replaced are hashes that other hashes take the place of, wherever the state names them, but for jobs
	// that have not ended. What has no successor becomes ErasedFile.
	Replaced map[string]string `json:"replaced,omitempty"`
	Datasets []Dataset         `json:"datasets,omitempty"` // records of those data sets that take the place of others
	// Removed are the files that held something of the students. Each coordinator removes its own at once,
	// and takes none of them again.
	Removed  []string         `json:"removed,omitempty"`
	Tail     bool             `json:"tail,omitempty"`     // empty the attempts of forgotten students in the log's tail
	Segments []AttemptSegment `json:"segments,omitempty"` // of the attempt log, in place of those with the same attempts
	Learned  []LearnedVersion `json:"learned,omitempty"`
	Students []string         `json:"students,omitempty"` // ids of records of which nothing is left to erase
	// Redactions is set, even if it is empty, when file names and messages were searched too, from LevelSafeguards on.
	Redactions *Redactions `json:"redactions,omitempty"`
	// Unsearched are the blobs that were written off during the search. The command is refused if one is stored again.
	Unsearched []string `json:"unsearched,omitempty"`
	// DeferredRuns are datasets whose MLflow runs can only be erased once the journal is restored. ErasedRuns are such
	// datasets whose runs are erased now.
	DeferredRuns []string `json:"deferred_runs,omitempty"`
	ErasedRuns   []string `json:"erased_runs,omitempty"`

	// The remaining fields are set from LevelScale on.

	// Sums replace item sums that Segments would otherwise reset. The command is refused if one of them has changed.
	Sums []SubtractedSums `json:"sums,omitempty"`
	// Spellings adds the masks of other spellings of the students' ids, which were found in Segments, to existing lookups.
	Spellings []ErasureLookup `json:"spellings,omitempty"`
	// Regular lists segments, by their first position, in which every remaining student id is regular. See IsRegularID.
	Regular []uint64 `json:"regular,omitempty"`
}

// ErasedFile stands in the place of a hash whose file held data of forgotten students.
const ErasedFile = jobfile.Erased

// ForgottenReason is why an extraction leaves out the rows of a forgotten student.
const ForgottenReason = dataplane.ForgottenReason

// LeftOutForgotten reports whether an extraction with a result has left out rows of forgotten students: the
// file that it has read still has them.
func LeftOutForgotten(result json.RawMessage) bool {
	return strings.Contains(string(result), ForgottenReason)
}

// LearnedVersion is a version that has learned from forgotten students.
type LearnedVersion struct {
	Model   string `json:"model"`
	Version int    `json:"version"`
	// Remaining are its data without them; nil: they are known already.
	Remaining *RemainingData `json:"remaining,omitempty"`
	// Students are the ids of the records of those from whom it has learned; empty: it is not known which.
	Students []string `json:"students,omitempty"`
	// DropWeights removes the weights. It is refused for a version that serves, or is in production.
	DropWeights bool `json:"drop_weights,omitempty"`
	// OthersChanged resets the version's item sums, because the rewritten dataset differs for other students too. It is set from
	// LevelScale on.
	OthersChanged bool `json:"others_changed,omitempty"`
}

// RemainingData is a version's training data without the students who were erased after it was trained.
type RemainingData struct {
	Since      int64  `json:"since_ms"`             // when the first of the students was erased
	Dataset    string `json:"dataset"`              // the dataset as it was used for training
	Extraction string `json:"extraction,omitempty"` // the extraction from which the dataset was made
	Folds      string `json:"folds,omitempty"`
	// Students lists the ids of the students' erasure records; empty if they are unknown.
	Students []string `json:"students,omitempty"`
	// Job is the newest job that retrains the model on this data; see RetrainModel.
	Job string `json:"job,omitempty"`
}

// CleanedDisk reports that a coordinator's disk no longer holds data of the students who were erased up to a log
// index.
type CleanedDisk struct {
	Coordinator string `json:"coordinator"`
	Through     uint64 `json:"through"`
	Meta
}
