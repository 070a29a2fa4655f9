package node

import (
	"testing"
	"time"

	"cohort/coordinator/ops/audit"
)

func TestAuditSection_ValidatesAndConverts(t *testing.T) {
	t.Parallel()
	for _, k := range []struct {
		spec  AuditSection
		fault string
		want  audit.Rules
	}{
		{AuditSection{}, "", audit.Rules{}},
		{AuditSection{Keep: "8760h", To: "s3://trail"}, "", audit.Rules{Keep: 365 * 24 * time.Hour, To: "s3://trail"}},
		{AuditSection{Keep: "1h"}, "audit.keep", audit.Rules{}},
		{AuditSection{Keep: "a year", To: "ftp://x"}, "audit.keepaudit.to", audit.Rules{}},
	} {
		fault := ""
		k.spec.check(func(where, _ string, _ ...any) { fault += where })
		if fault != k.fault || fault == "" && k.spec.rules() != k.want {
			t.Errorf("%+v: fault %q, rules %+v", k.spec, fault, k.spec.rules())
		}
	}
}
