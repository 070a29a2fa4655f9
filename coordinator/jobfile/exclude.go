package jobfile

import (
	"fmt"
	"strings"

	"cohort/dataplane/exclusion"
)

// ExcludeSpec leaves out the answers that a question received while its answer key was wrong.
type ExcludeSpec struct {
	// Item is the ID of the question.
	Item string `yaml:"item" json:"item"`
	// Until is the time at which the key was corrected: a date (midnight UTC) or an RFC 3339 time. Answers without a date are
	// always left out.
	Until string `yaml:"until" json:"until"`
}

const excludeKey = "data.exclude"

// checkExclusions checks the key data.exclude.
func (d *decoder) checkExclusions(s *Spec) {
	if len(s.Data.Exclude) > 0 && !s.AppliesExclusions() {
		d.errorAt(excludeKey, "requires kind pipeline or score: use data.filter to leave out a question")
	}
	for k, e := range s.Data.Exclude {
		path := fmt.Sprintf("%s[%d]", excludeKey, k)
		if d.bad[path] {
			continue
		}
		if strings.TrimSpace(e.Item) == "" {
			d.errorAt(path+".item", "is missing: specify the question to exclude")
		}
		if _, err := ParseBound(e.Until); err != nil {
			d.errorAt(path+".until", "%v", err)
		}
	}
}

// AppliesExclusions reports whether the kind of job supports data.exclude.
func (s Spec) AppliesExclusions() bool {
	return (s.IsPipeline() && !s.readsDataset()) || s.Kind == "score"
}

// ExclusionSet converts checked exclusions to a set. It returns nil if there are none.
func ExclusionSet(all []ExcludeSpec) map[string]int64 {
	if len(all) == 0 {
		return nil
	}
	set := exclusion.Set{}
	for _, e := range all {
		if until, err := ParseBound(e.Until); err == nil {
			set.Add(e.Item, until.UnixMicro())
		}
	}
	return set
}
