package node

import (
	"testing"
	"time"

	"cohort/coordinator/wire"
)

func TestRetentionSection_ValidatesAndConverts(t *testing.T) {
	t.Parallel()
	zero, less := 0, -1
	for _, k := range []struct {
		spec  RetentionSection
		fault string
		want  wire.Retention
	}{
		{RetentionSection{}, "", wire.DefaultRetention()},
		{RetentionSection{Jobs: "0s", Newest: &zero, Grace: "2h"}, "", wire.Retention{Grace: 2 * time.Hour}},
		{RetentionSection{Jobs: "4w"}, "retention.jobs", wire.Retention{}},
		{RetentionSection{Jobs: "0d", Newest: &zero, Grace: "2d"}, "", wire.Retention{Grace: 48 * time.Hour}},
		{RetentionSection{Newest: &less}, "retention.newest", wire.Retention{}},
		{RetentionSection{Grace: "1m"}, "retention.grace", wire.Retention{}},
	} {
		fault := ""
		k.spec.check(func(where, _ string, _ ...any) { fault += where })
		if fault != k.fault || fault == "" && k.spec.rules() != k.want {
			t.Errorf("%+v: fault %q, rules %+v", k.spec, fault, k.spec.rules())
		}
	}
}
