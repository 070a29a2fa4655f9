package alert

import (
	"fmt"
	"time"

	"cohort/coordinator/jobfile"
)

// findLostBlobs adds a problem if any needed blob has no intact copy.
func findLostBlobs(in Input, add func(string, problem)) {
	if lost := in.View.LostBlobs(); lost.Count > 0 {
		var hashes []string
		for _, b := range lost.Blobs {
			hashes = append(hashes, b.Hash)
		}
		add(jobfile.WhenBlobLost, problem{
			key: "blobs", parts: hashes, text: "no coordinator has a good copy of " + lost.Describe(),
			todo: "Repair from a backup with \"cohort operator verify --from WHERE\". If no backup has the blob, see \"cohort operator write-off --help\"",
		})
	}
}

// findIncompleteBackup adds a problem and returns true if the newest backup lacks blobs. Waiting cannot fix that, so
// the incident opens without the rule's For delay.
func findIncompleteBackup(in Input, add func(string, problem)) bool {
	b := in.View.IncompleteBackup()
	if b == nil {
		return false
	}
	const longAgo = 1
	add(jobfile.WhenBackupLate, problem{
		key: "backup", since: longAgo,
		text: fmt.Sprintf("the backup of %s is incomplete because needed blobs were missing or corrupt",
			time.UnixMilli(b.Taken).UTC().Format("2006-01-02 15:04Z")),
		todo: "Repair them with \"cohort operator verify --from WHERE\", then run \"cohort operator snapshot save WHERE\"",
	})
	return true
}
