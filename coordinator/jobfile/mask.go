package jobfile

import (
	"time"

	"cohort/dataplane/settings"
)

// PublicMaskRisk describes the consequence of a missing mask key.
const PublicMaskRisk = "student IDs are masked with a public key, so anyone can match them to known IDs"

// PublicMaskWarning is the warning for a job that gets the public key although its file does not choose that key.
const PublicMaskWarning = "mask.key is not set: " + PublicMaskRisk + ". For real data, set it to the same reference as the " +
	"coordinators' mask.key, such as env:MASK_KEY (cohort docs security)"

// InheritsMask reports whether a job takes its model's mask key. A dataset is already masked. An external source keeps its
// key, because another key would discard the stored answers, which the source may no longer have.
func (s Spec) InheritsMask() bool {
	if s.Kind != "score" || s.Mask.Key != "" || s.readsDataset() {
		return false
	}
	return s.Source.Kind == "" || s.Source.Kind == settings.Attempts
}

// LacksMaskKey reports whether a job masks student IDs, but neither sets nor inherits a key.
func (s Spec) LacksMaskKey() bool {
	masksStudents := s.Kind != "graph" && !s.readsDataset()
	return masksStudents && s.Mask.Key == "" && !s.InheritsMask()
}

// SubmissionWarnings is like Warnings, but also warns of the public mask key. It is for a job's stored file, to which the cluster
// has added any secret key that it has chosen.
func SubmissionWarnings(text []byte, now time.Time, set ...string) []string {
	spec, warnings := decodeWithWarnings(text, now, set)
	if spec != nil && spec.LacksMaskKey() {
		return append(warnings, PublicMaskWarning)
	}
	return warnings
}
