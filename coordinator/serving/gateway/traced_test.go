package gateway

import (
	"fmt"
	"testing"

	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/wire"
)

func TestTracedCache_HoldsYearOf3000StudentsIn2GiB(t *testing.T) {
	for _, skills := range []int{150, 200} {
		o := newFakeCluster(t, "")
		all := make([]wire.Attempt, skills)
		for k := range all {
			all[k] = wire.Attempt{Student: "ann", ID: fmt.Sprint(k), Skill: fmt.Sprint("skill-", k), Item: fmt.Sprintf("%036d", k), Time: morning + int64(k)}
		}
		recorded := must(o.Attempts.Record(t.Context(), nil, "ann", all))
		_, _, err := o.traceStudent(1, true, &timeline{Recorded: recorded})
		if _, bytes := o.traced.Size(); err != nil || 3000*bytes > cachesize.Memory(2<<30).Progress() {
			t.Errorf("%d skills: got %d bytes for one student and the error %v, want room for 3,000", skills, bytes, err)
		}
	}
}
