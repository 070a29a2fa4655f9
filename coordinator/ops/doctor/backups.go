package doctor

import (
	"fmt"
	"strings"
)

// checkBackups fails if an encrypted coordinator schedules backups without backup.key, and warns if the last scheduled backup failed.
// The alert backup-late reports a failure only after the backup is overdue.
func checkBackups(all []checkup) []Finding {
	var list []Finding
	var keyless []string
	for _, u := range all {
		if u.NeedsBackupKey {
			keyless = append(keyless, u.id)
		}
		if u.BackupFault != "" {
			list = append(list, Finding{"backup", "warn", fmt.Sprintf("the scheduled backup failed on %s: %s", u.id, u.BackupFault)})
		}
	}
	if len(keyless) > 0 {
		const format = "at_rest does not encrypt backups: on %s, set backup.key to a secret reference, or to none for unencrypted backups"
		list = append(list, Finding{"backup-key", "bad", fmt.Sprintf(format, strings.Join(keyless, ", "))})
	}
	return list
}
