package decision

import (
	"cmp"
	"hash/crc32"
	"math"

	"cohort/dataplane"
)

// On equal revisions, the record from the later file is the newer one. A file is later if its newest row is newer. That depends only on
// the file's content, so increments and rereads agree. Names need not sort by time, and copying files changes their modification times.
//
// A stamp has the recency of the file's newest row, except that its lowest bits are a hash of the file's name. Two files that are
// equally late therefore still have different stamps.
const nameBits = 16

// NoFile is the stamp of a marker that withdraws nothing on an equal revision, because other skills of its answer may remain.
const NoFile dataplane.FileStamp = -1

// RowRecency returns a number that is higher for a newer row. time is in microseconds.
func RowRecency(time, revision int64) int64 {
	const firstClockRevision = 1_000_000_000 * revisionScale // as Unix seconds, this is the year 2001
	if revision >= firstClockRevision {
		return revision // the server's clock is more reliable than the clock of a student's device
	}
	return min(time, math.MaxInt64-firstClockRevision) + revision // a row's version number alone does not rise from export to export
}

// NewFileStamp returns the stamp of a file, given the highest RowRecency of its rows. A recency of 0 orders nothing.
func NewFileStamp(name string, recency int64) dataplane.FileStamp {
	const nameMask = 1<<nameBits - 1
	hash := int64(crc32.ChecksumIEEE([]byte(name)))
	return dataplane.FileStamp((recency &^ nameMask) | (hash & nameMask))
}

// CompareFiles returns a positive number if file a is later than file b, and 0 if their order is unknown.
func CompareFiles(a, b dataplane.FileStamp) int { return cmp.Compare(a>>nameBits, b>>nameBits) }

// Version orders the records and markers of an answer.
type Version struct {
	Updated int64
	File    dataplane.FileStamp
}

// VersionOf returns the version of a record or a marker.
func VersionOf(e *dataplane.Event) Version { return Version{e.Updated, e.File} }

// Compare returns a positive number if v is newer than other, and 0 if their order is unknown.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Updated, other.Updated), CompareFiles(v.File, other.File))
}

// Newer returns the newer of two versions. If their order is unknown, the result still does not depend on the order of the arguments.
func (v Version) Newer(other Version) Version {
	if cmp.Or(cmp.Compare(v.Updated, other.Updated), cmp.Compare(v.File, other.File)) < 0 {
		return other
	}
	return v
}
