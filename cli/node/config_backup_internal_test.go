package node

import (
	"testing"
	"time"

	"cohort/coordinator/ops/backup"
)

func TestBackupSection_ValidatesAndConverts(t *testing.T) {
	t.Parallel()
	for _, k := range []struct {
		spec  BackupSection
		fault string
		want  backup.Schedule
	}{
		{BackupSection{}, "", backup.Schedule{}},
		{BackupSection{To: "/b", Every: "24h"}, "", backup.Schedule{To: "/b", Every: 24 * time.Hour}},
		{BackupSection{To: "/b", Every: "1h", Keep: "720h"}, "", backup.Schedule{To: "/b", Every: time.Hour, Keep: 720 * time.Hour}},
		{BackupSection{To: "/b", Every: "1h", Keep: "4w"}, "backup.keep", backup.Schedule{}},
		{BackupSection{To: "/b", Every: "1d", Keep: "30d"}, "", backup.Schedule{To: "/b", Every: 24 * time.Hour, Keep: 720 * time.Hour}},
		{BackupSection{To: "/b", Every: "1h", Keep: "23h"}, "backup.keep", backup.Schedule{}},
		{BackupSection{Keep: "720h"}, "backupbackup.every", backup.Schedule{}},
	} {
		fault := ""
		k.spec.check(func(where, _ string, _ ...any) { fault += where })
		if fault != k.fault || fault == "" && k.spec.schedule() != k.want {
			t.Errorf("%+v: fault %q, schedule %+v", k.spec, fault, k.spec.schedule())
		}
	}
}
