package wire

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// certificateScope ends every statement. The cluster cannot search what it no longer holds, and a restore loses the records
// that followed its snapshot.
const certificateScope = "This certificate describes the cluster's records and data at the time of signing." +
	" It may omit model versions whose weights were deleted earlier, and versions and exports that a restored cluster does not know." +
	" It does not cover backups, the cluster's sources, exported models, the nodes' own logs," +
	" or the disks of nodes that are down or removed." +
	" Aggregate statistics and hashed ids remain." +
	" This certificate covers only this id." +
	" Older copies of the student's answers under a former id, for example from before accounts were merged, need their own erasure."

// Describe returns the certificate's content in plain words. Each sentence reports what the cluster did or found.
func (c *ErasureCertificate) Describe() string {
	return strings.Join(slices.Concat(c.describeRemoval(), c.describeModels(), c.describeRemains(), []string{certificateScope}), " ")
}

func (c *ErasureCertificate) describeRemoval() []string {
	day := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }
	exception := ""
	if len(c.Kept)+len(c.Unsearched)+len(c.Lost) > 0 || c.MLflowUnsearched {
		exception = ", except as stated below"
	}
	return []string{
		fmt.Sprintf("Erasure of the student with this id was requested on %s.", day(c.Requested)),
		fmt.Sprintf("On %s, the cluster finished removing any records with this id from the data that it uses%s.", day(c.Erased), exception),
	}
}

func (c *ErasureCertificate) describeModels() (sentences []string) {
	if len(c.Models) == 0 {
		return []string{"Among the model weights that it holds, the cluster found none that it had trained on the student's data."}
	}
	for _, m := range c.Models {
		sentences = append(sentences, m.describeVersions()...)
	}
	return sentences
}

func (m *CleanedModel) describeVersions() (sentences []string) {
	var deleted, same []string
	for _, version := range m.Forgotten {
		ref := fmt.Sprintf("%s@%d", m.Model, version.Version)
		if version.SameAs != 0 || (m.Current != nil && version.WeightsHash == m.Current.WeightsHash) {
			same = append(same, ref)
		} else {
			deleted = append(deleted, ref)
		}
	}
	if len(deleted) > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"The weights of %s, which were or may have been trained on the student's data, have been deleted from the cluster.",
			strings.Join(deleted, ", ")))
	}
	if len(same) > 0 {
		// Such a version may still have depended on the student, because the hash omits item corrections and mastery thresholds.
		sentences = append(sentences, strings.Join(same, ", ")+
			" can no longer be used, although a version whose training data lacks the student has the same weights.")
	}
	if m.Current == nil {
		return sentences
	}
	// The version may reuse hyperparameters that were tuned with the student's answers.
	sentences = append(sentences, fmt.Sprintf("%s@%d is in production, and the cluster did not find the student in its training data.",
		m.Model, m.Current.Version))
	if m.Current.ByScript {
		sentences = append(sentences, "A script has fitted it, so cohort cannot reproduce its weights.")
	}
	if m.Current.OthersErased > 0 {
		sentences = append(sentences, "Reproducing its weights needs the answers of other students who were erased after its training.")
	}
	return sentences
}

// describeRemains describes the places that may still contain the student.
func (c *ErasureCertificate) describeRemains() (sentences []string) {
	files := 0
	var learned []string
	for _, u := range c.Unsearched {
		files += u.Files
		if u.Learned {
			learned = append(learned, u.Location)
		}
	}
	addCount := func(count int, what string) {
		if count > 0 {
			sentences = append(sentences, fmt.Sprintf("%s: %d.", what, count))
		}
	}
	addCount(files, "Files uploaded by clients that could not be searched (listed as unsearched)")
	if len(learned) > 0 {
		sentences = append(sentences, fmt.Sprintf("The files in %s come from runs that read data of an erased student. "+
			"They remain until their registered versions are deleted.", strings.Join(learned, ", ")))
	}
	addCount(countExports(c.Exports), "Exported files that may contain the student, and that the cluster cannot erase (listed as exports)")
	addCount(len(c.Lost), "Lost files that could not be searched (listed as lost)")
	addCount(len(c.Kept), "Jobs with files that may contain the student, and that stay until the jobs are deleted (listed as kept)")
	addCount(len(c.UncleanNodes)+c.MoreUncleanNodes,
		"Nodes that had not yet reported the removal of unused copies of erased data from their disks (listed as unclean_nodes)")
	if c.MLflowUnsearched {
		sentences = append(sentences, "The runs and artifacts of MLflow's clients could not be searched, and are still stored. "+
			"The cluster does not serve them until their journal is restored and the student is erased from it.")
	}
	return sentences
}
