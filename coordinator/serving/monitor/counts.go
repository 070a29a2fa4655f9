package monitor

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/student/itemreport"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/kernels"
)

// The splits (dimensions) by which each day's answers are grouped. Every answer is in exactly one group of each split,
// except for byMastery.
const (
	byEarlier  = "earlier_answers"
	byPause    = "pause"
	byQuestion = "question"
	byMastery  = "mastered" // answers on skills that the model had reported as mastered
)

// liveCounts holds histograms of a version's predictions for live answers, by UTC day, split and group. It covers the
// version's whole lifetime.
type liveCounts struct {
	Days map[string]map[string]map[string]binCounts `json:"days"`
	// Items holds the live answers for the version's item report. It is nil if the version has no report.
	Items *itemreport.Counts `json:"items,omitempty"`
}

// binCounts holds the non-empty bins of a wire.AnswerCounts, in ascending order.
type binCounts []binCount

// binCount is a bin number, its count of correct answers and its count of wrong answers.
type binCount [3]int64

// The elements of a binCount.
const (
	binNumber = iota
	binRight
	binWrong
)

// splitGroup is a group of answers in one of the splits.
type splitGroup struct{ split, group string }

// groupsOf returns the groups that an answer belongs to. known is true if the answer's item occurs in the training
// data.
func groupsOf(e *entry, known bool) []splitGroup {
	question := metric.KnownQuestion
	switch {
	case e.item == "":
		question = metric.UnknownQuestion
	case e.isRepeat:
		question = metric.SeenBefore
	case !known:
		question = metric.QuestionGroup(0) // the group of items without training answers
	}
	groups := []splitGroup{
		{split: byEarlier, group: metric.EarlierGroups()[e.earlierGroup]},
		{split: byPause, group: metric.PauseGroups()[e.pauseGroup]},
		{split: byQuestion, group: metric.QuestionGroups()[question]},
	}
	if e.Mastered {
		groups = append(groups, splitGroup{split: byMastery, group: wire.Mastered})
	}
	return groups
}

// add adds an answer to each of its groups. times is 1 to count the answer, or -1 to remove it.
func (c *liveCounts) add(day string, groups []splitGroup, bin int64, right bool, times int64) {
	splits := c.Days[day]
	if splits == nil {
		splits = map[string]map[string]binCounts{byEarlier: {}, byPause: {}, byQuestion: {}, byMastery: {}}
		c.Days[day] = splits
	}
	for _, g := range groups {
		byGroup := splits[g.split]
		byGroup[g.group] = byGroup[g.group].add(bin, right, times)
	}
}

// add adds times to a bin's count of correct or wrong answers, and returns the updated slice. times may be negative.
func (b binCounts) add(bin int64, right bool, times int64) binCounts {
	k, found := slices.BinarySearchFunc(b, bin, func(count binCount, bin int64) int {
		return cmp.Compare(count[binNumber], bin)
	})
	if !found {
		b = slices.Insert(b, k, binCount{binNumber: bin})
	}
	if right {
		b[k][binRight] += times
	} else {
		b[k][binWrong] += times
	}
	return b
}

// addTo adds the counts to sum.
func (b binCounts) addTo(sum *wire.AnswerCounts) {
	for _, count := range b {
		bin := count[binNumber]
		sum.Right[bin] += count[binRight]
		sum.Wrong[bin] += count[binWrong]
	}
}

// addSegment counts the answers of a segment. It adjusts each prediction with learned, the item statistics from before
// the segment. It skips answers without a prediction.
//
// A correction replaces the count of the answer that it corrects. A correction of an answer in an earlier segment is
// ignored, because the prediction that was counted for that answer is no longer known.
func (c *liveCounts) addSegment(segment wire.AttemptSegment, groups map[group][]entry, trained *trainedQuestions, learned checkpoint.LearnedSums) {
	days := map[uint64]string{} // day of each original answer, by Seq; a correction does not change the day
	for _, entries := range groups {
		for _, e := range entries {
			if !e.corrects {
				days[e.first] = time.UnixMicro(e.time).UTC().Format(time.DateOnly)
			}
		}
	}

	for _, entries := range groups {
		for k := range entries {
			e := &entries[k]
			hasNoPrediction := e.P < 0
			correctsEarlierSegment := e.first < segment.First
			if hasNoPrediction || correctsEarlierSegment {
				continue
			}
			p, known := correctedPrediction(e, trained, learned)
			bin := int64(wire.BinOf(p))
			day := days[e.first]
			splitGroups := groupsOf(e, known)
			if e.corrects {
				c.add(day, splitGroups, bin, e.wasRight, -1)
			}
			c.add(day, splitGroups, bin, e.right, 1)
		}
	}
}

// correctedPrediction returns the prediction that a replica makes for an entry. It corrects e.P with the item's sums
// from training and from the live answers in learned. For a model that learns skills, it also uses the skill's sums.
// known reports whether the item occurs in the training data.
func correctedPrediction(e *entry, trained *trainedQuestions, learned checkpoint.LearnedSums) (p float64, known bool) {
	sums, known := trained.find(e.item)
	if live := learned[value.Name(e.item)]; live != nil {
		sums.Excess += live.Excess
		sums.Variance += live.Variance
	}
	var skill *checkpoint.LearnedQuestion
	if trained.learnsSkills {
		skill = learned[rating.SkillKey(e.skill)]
	}
	if skill == nil {
		return sums.Correct(e.P), known
	}

	// Multiply the odds of the prediction by e^easiness. The outer conversion prevents a fused multiply-add.
	easiness := float64(rating.Easiness(skill.Question, sums))
	odds := float64(float64(e.P) * kernels.Exp(easiness))
	return odds / (odds + 1 - float64(e.P)), known
}

// compressors holds idle gzip writers. A new writer allocates a megabyte, which costs more than compressing the counts of a
// small course.
var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }} //nolint:gochecknoglobals // safe for concurrent use

// writeCounts stores counts, and returns the hash of the blob.
func writeCounts(ctx context.Context, b lake.Blobs, c *liveCounts) (hash string, err error) {
	var text bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(&text)
	if err := json.NewEncoder(w).Encode(c); err != nil {
		return "", fmt.Errorf("encode live counts: %w", err)
	}
	if err := w.Close(); err != nil {
		return "", fmt.Errorf("encode live counts: %w", err)
	}
	hash, err = lake.Write(ctx, b, text.Bytes())
	if err != nil {
		return "", fmt.Errorf("store live counts: %w", err)
	}
	return hash, nil
}

// readCounts reads counts from a blob. It returns empty counts if hash is empty.
func readCounts(ctx context.Context, b lake.Blobs, hash string) (*liveCounts, error) {
	c := &liveCounts{Days: map[string]map[string]map[string]binCounts{}}
	if hash == "" {
		return c, nil
	}
	text, err := lake.Read(ctx, b, hash)
	if err != nil {
		return nil, fmt.Errorf("read live counts: %w", err)
	}
	r, err := gzip.NewReader(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("read live counts %s: %w", hash, err)
	}
	if err := json.NewDecoder(r).Decode(c); err != nil {
		return nil, fmt.Errorf("read live counts %s: %w", hash, err)
	}
	return c, nil
}
