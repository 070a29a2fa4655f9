package alert

import (
	"fmt"

	"cohort/coordinator/jobfile"
)

// findCorruptFiles adds the coordinators' unreadable audit files, and their recently corrupt Raft snapshots.
func findCorruptFiles(in Input, add func(string, problem)) {
	for id, c := range in.Facts.Checkups {
		labels := map[string]string{"coordinator": id}
		for _, name := range c.UnreadableAuditFiles {
			add(jobfile.WhenFileCorrupt, problem{
				key: "audit " + id + " " + name, labels: labels,
				text: fmt.Sprintf("the audit file %s of coordinator %s is unreadable, so it is neither archived nor removed", name, id),
				todo: "Check the disk, and run \"cohort audit verify\". Restore the file, or move it out of the directory audit in data_dir",
			})
		}
		if c.HadCorruptSnapshot() {
			add(jobfile.WhenFileCorrupt, problem{
				key: "snapshot " + id, labels: labels,
				text: fmt.Sprintf("coordinator %s found that its Raft snapshot was corrupt", id),
				todo: "The coordinator takes a new snapshot automatically. Check its log and its disk",
			})
		}
	}
}
