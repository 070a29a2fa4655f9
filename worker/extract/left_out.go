package extract

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
)

// The kinds of input that can be omitted from a dataset, and the reason given for duplicate records.
const (
	leftRow    = "row"
	leftFile   = "file"
	leftEvent  = "event"
	leftAnswer = "answer"
	repeated   = "records an answer and skill that is there already"
)

// omittedFiles describes the files that were skipped.
func omittedFiles(skipped []lake.SkippedFiles) (all []wire.LeftOut) {
	for _, s := range skipped {
		all = append(all, wire.LeftOut{Count: s.Files, What: leftFile, Reason: s.Reason(), At: s.Example})
	}
	return all
}

// omittedRows describes the rows that were dropped by rules, and the rows that were rejected as invalid. first is the
// first rejected row, or nil.
func omittedRows(dropped []lake.Count, rejected int64, first *lake.Reject) (all []wire.LeftOut) {
	for _, d := range dropped {
		all = append(all, wire.LeftOut{Count: d.Rows, What: leftRow, Reason: d.Reason, At: d.At})
	}
	if rejected > 0 {
		omitted := wire.LeftOut{Count: rejected, What: leftRow, Reason: "invalid"}
		if first != nil {
			omitted.At = first.Place()
			omitted.Reason = "invalid; in the first such row, " + first.Reason
		}
		all = append(all, omitted)
	}
	return all
}

// warnOfTombstones returns a warning if a Kafka topic has had tombstones. Tombstones are not applied to the dataset,
// for two reasons. A tombstone may come from the routine cleanup of a table rather than a withdrawn answer, and
// datasets do not keep the records' keys. A change topic sends a tombstone after each delete event, and gets one warning for both.
func warnOfTombstones(dropped []lake.Count) []string {
	for _, d := range dropped { // sorted by reason, so delete events come first
		if d.Reason == table.DeleteEvent {
			return []string{fmt.Sprintf("the topic has delete events (%d so far). The dataset keeps the answers of the deleted rows. "+
				`To erase a student, run "cohort student forget"`, d.Rows)}
		}
		if d.Reason == table.Tombstone {
			return []string{fmt.Sprintf("%d Kafka records are tombstones, which do not remove answers from the dataset. The answers that they "+
				"delete are still included if they were read before Kafka compacted the topic. To remove these answers after compaction, %s",
				d.Rows, runFreshAdvice)}
		}
	}
	return nil
}

// An import warns about a problem, such as answers in an uncertain order, if it affects more than this fraction of the
// answers.
const warnAboveFraction = 0.05

// datasetWarnings returns warnings about answers that were corrected, or whose order or number is uncertain.
func datasetWarnings(f lake.Found) (all []string) {
	if f.Corrected > 0 {
		all = append(all, fmt.Sprintf("%s another record about whether an answer was correct: the newest record is "+
			"used; to use the first, set data.columns.updated: $first",
			formatCount(f.Corrected, "record contradicts", "records contradict")))
	}
	threshold := int64(warnAboveFraction * float64(f.Answers))
	if f.Unordered > threshold {
		all = append(all, fmt.Sprintf("%d of %d answers have the same time as another answer of the student, so they were ordered "+
			"pseudo-randomly: set data.columns.order, or use more precise times", f.Unordered, f.Answers))
	}
	if f.Together > threshold {
		all = append(all, fmt.Sprintf("%d of %d answers have the same time as the one before, so they count as given together and are not "+
			"used to predict each other. If they were given one after the other, set data.columns.together to a "+
			"column that tells them apart, such as their id", f.Together, f.Answers))
	}
	if f.Loose > threshold {
		all = append(all, fmt.Sprintf("%d of %d answers have the same time as another answer of the student and have neither id nor item. "+
			"Separate answers cannot be distinguished from one answer that has several skills or was sent twice "+
			"(%d are identical): set data.columns.id or item", f.Loose, f.Answers, f.Alike))
	}
	return all
}

// addCounts merges two lists of row counts, and adds up the counts that have the same reason.
func addCounts(all []lake.Count, more []table.Drop) []lake.Count {
	sum := slices.Clone(all)
	for _, d := range more {
		k, found := slices.BinarySearchFunc(sum, d.Reason,
			func(c lake.Count, reason string) int { return strings.Compare(c.Reason, reason) })
		if !found {
			sum = slices.Insert(sum, k, lake.Count{Reason: d.Reason, At: d.At})
		}
		sum[k].Rows += d.Rows
	}
	return sum
}
