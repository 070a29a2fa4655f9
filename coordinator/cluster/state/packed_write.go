package state

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/zstdframe"
)

// maxPackedRows is the maximum number of records in a packed job. It bounds the time that Apply takes to pack a job, and
// the time that a reader takes to open it.
const maxPackedRows = 10_000

// Delete deletes a record, which may be packed.
func (t *tx) Delete(table string, record any) error {
	t.prepareWrite(record)
	return t.Txn.Delete(table, record)
}

// prepareWrite must be called before a record is stored or deleted. It unpacks the job that owns the record, because
// packed records cannot be changed. A job record is never packed, so its job is only marked as touched. For item sums,
// prepareWrite marks the old record's blobs as superseded. For erasures, it discards their summary.
func (t *tx) prepareWrite(record any) {
	switch r := record.(type) {
	case *wire.Job:
		t.touchJob(r.ID)
	case *wire.Stage:
		t.unpackJob(r.Job)
	case *wire.Task:
		t.unpackJob(r.Job)
	case *wire.Round:
		t.unpackJob(r.Job)
	case *wire.StageEpochs:
		t.unpackJob(r.Job)
	case *waits:
		t.unpackJob(r.Job)
	case *wire.Evaluation:
		job, _, _ := strings.Cut(r.ID, "/")
		t.unpackJob(job)
	case *wire.QuestionSums:
		t.supersede(t.itemSums(r.Model, r.Version))
	case *wire.CachedResult:
		for _, p := range linkedJobs(nil, t.Txn, linkResult+r.Key) {
			t.unpackJob(p.job)
		}
	case *wire.ForgottenStudent, *wire.ErasureLookup, *wire.StudentErasure:
		t.resetErasureMemo()
	}
}

// touchJob marks a job, so that packTouchedJobs packs or unpacks it before the transaction commits.
func (t *tx) touchJob(id string) {
	if t.touched == nil {
		t.touched = map[string]bool{}
	}
	t.touched[id] = true
}

// unpackJob moves the records of a job back into their tables, if it is packed. It marks the job as touched in either
// case.
func (t *tx) unpackJob(id string) {
	t.touchJob(id)
	p := firstRecord[packedJob](t.Txn, tablePacked, "id", id)
	if p == nil {
		return
	}
	must(0, t.Txn.Delete(tablePacked, p))
	for _, r := range p.open().rows {
		must(0, t.Insert(r.table, r.decode()))
	}
}

// packTouchedJobs packs the finished jobs that the transaction has touched, and unpacks the others. Packing does not
// change what readers see, so the order does not matter.
func (t *tx) packTouchedJobs() {
	for id := range t.touched {
		if j := t.job(id); j != nil && j.Status.Final() {
			t.packJob(id)
		} else {
			t.unpackJob(id)
		}
	}
}

// ownedRecord is a record of a job, with its table.
type ownedRecord struct {
	table  string
	record any
}

// packJob replaces the records of a finished job with a packedJob, unless they cannot be packed.
func (t *tx) packJob(id string) {
	if strings.ContainsAny(id, "/\x00") {
		return // a packed task could not be found by its ID, because the job ID contains a separator
	}
	if t.exists(tablePacked, "id", id) {
		return
	}
	if t.exists(tableTasks, "held", id) {
		return // a running task must be found by its node, which is impossible once it is packed
	}
	records := t.recordsOfJob(id)
	if len(records) > maxPackedRows {
		return
	}

	p := &packedJob{job: id}
	var rows []byte
	for _, r := range records {
		var err error
		rows, err = appendRow(rows, r.table, r.record)
		if err != nil {
			return // the next snapshot reports the error
		}
		p.addFingerprints(r.record)
	}
	p.data = bytes.Clone(zstdframe.Compress(rows))
	p.links = sortedSet(p.links)
	p.mentions = sortedSet(p.mentions)

	for _, r := range records {
		must(0, t.Txn.Delete(r.table, r.record))
	}
	must(0, t.Insert(tablePacked, p))
}

// sortedSet sorts and deduplicates the numbers, and returns them in a slice without spare capacity.
func sortedSet(all []uint32) []uint32 {
	slices.Sort(all)
	return slices.Clone(slices.Compact(all))
}

// recordsOfJob returns the records to pack with a job. The job must not be packed yet.
func (t *tx) recordsOfJob(id string) (records []ownedRecord) {
	addAll := func(table, index string) {
		for r := range scanRecords(nil, t.Txn, table, index, id) {
			records = append(records, ownedRecord{table: table, record: r})
		}
	}
	addAll(tableStages, "id")
	addAll(tableTasks, "stage")
	addAll(tableRounds, "id")
	addAll(tableEpochs, "id")
	addAll(tableWaits, "id")

	// Cached results and evaluations have no index by job, so they are found through the stages.
	for _, s := range t.stages(id) {
		cached, ok := must(t.First(tableCachedResults, "id", s.Key)).(*wire.CachedResult)
		if ok && cached.Job == id && cached.Stage == s.Name {
			records = append(records, ownedRecord{table: tableCachedResults, record: cached})
		}
		evaluation := must(t.First(tableEvaluations, "id", id+"/"+s.Name))
		if evaluation != nil {
			records = append(records, ownedRecord{table: tableEvaluations, record: evaluation})
		}
	}
	return records
}

// addFingerprints adds the links and mentions of a record.
func (p *packedJob) addFingerprints(record any) {
	switch r := record.(type) {
	case *wire.CachedResult:
		p.links = append(p.links, fingerprintOf(linkResult+r.Key))
	case *wire.Stage:
		if id := stageDataset(r); id != "" {
			p.links = append(p.links, fingerprintOf(linkDataset+id))
		}
		if r.Kind == stagekind.Tune {
			p.links = append(p.links, fingerprintOf(linkStudy))
		}
		for _, m := range mentionsOf(r) {
			p.mentions = append(p.mentions, fingerprintOf(m))
		}
	}
}

// stageDataset returns the dataset that a stage created or read, or "".
func stageDataset(s *wire.Stage) string { return cmp.Or(s.Outputs["dataset"], s.Resolved["dataset"]) }

// A mention is a stage's reference to something outside its job. It consists of one of these prefixes followed by a
// name.
const (
	mentionLine   = "line "
	mentionKey    = "key "
	mentionReused = "reused "
	mentionPlan   = "plan "
	mentionFile   = "file " // an input or an output
)

// mentionsOf returns a stage's references to things that other jobs may share: its series, its cache key, the stage
// whose result it reused, its plan, and its input and output files.
func mentionsOf(s *wire.Stage) []string {
	all := []string{mentionLine + s.Line, mentionKey + s.Key, mentionReused + s.Reused, mentionPlan + s.Plan}
	for _, files := range []map[string]string{s.Outputs, s.Inputs, s.Resolved} {
		for _, value := range files {
			all = append(all, mentionFile+value)
		}
	}
	return all
}

// mentionSet is a set of mentions, grouped by fingerprint.
type mentionSet map[uint32][]string

func (set mentionSet) add(mention string) {
	fingerprint := fingerprintOf(mention)
	set[fingerprint] = append(set[fingerprint], mention)
}

func (set mentionSet) remove(mention string) {
	fingerprint := fingerprintOf(mention)
	set[fingerprint] = slices.DeleteFunc(set[fingerprint], func(m string) bool { return m == mention })
	if len(set[fingerprint]) == 0 {
		delete(set, fingerprint)
	}
}

// mayMention reports whether a stage of the job may have one of the mentions. It does not open the job.
func (p *packedJob) mayMention(set mentionSet) bool {
	return slices.ContainsFunc(p.mentions, func(fingerprint uint32) bool { return set[fingerprint] != nil })
}

// unpackMentioning unpacks the jobs whose stages may have one of the mentions.
func (t *tx) unpackMentioning(set mentionSet) {
	for _, p := range unpackedRecords[packedJob](t.Txn, tablePacked) {
		if p.mayMention(set) {
			t.unpackJob(p.job)
		}
	}
}

// unpackJobsReferringTo unpacks the jobs whose records contain any of the hashes that are the map's keys.
func (t *tx) unpackJobsReferringTo(hashes map[string]string) {
	for _, p := range unpackedRecords[packedJob](t.Txn, tablePacked) {
		if containsHash(p.decompress(), hashes) {
			t.unpackJob(p.job)
		}
	}
}

// containsHash reports whether text contains any of the hashes that are the map's keys. It is equivalent to looking up
// each match of hashInText, but faster.
func containsHash(text []byte, hashes map[string]string) bool {
	const hashLength = 64
	digits := 0 // consecutive hex digits since the last hash or other character
	for k, c := range text {
		isHexDigit := (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f')
		if !isHexDigit {
			digits = 0
			continue
		}
		digits++
		if digits == hashLength {
			hash := text[k+1-hashLength : k+1]
			if _, ok := hashes[string(hash)]; ok {
				return true
			}
			digits = 0
		}
	}
	return false
}
