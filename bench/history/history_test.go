package history

import (
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// at returns an operation with the given call and return times. A return time of 0 means that the outcome is unknown.
func at(from, to int64, input, output any) porcupine.Operation {
	if to == 0 {
		to = never
	}
	return porcupine.Operation{Call: from, Return: to, Input: input, Output: output}
}

func TestRegister_AcceptsOnlyLinearizableHistories(t *testing.T) {
	for name, c := range map[string]struct {
		ops  []porcupine.Operation
		good bool
	}{
		"the last write is read":              {[]porcupine.Operation{at(1, 2, change("a"), nil), at(3, 4, change("b"), nil), at(5, 6, nil, "b")}, true},
		"a stale read":                        {[]porcupine.Operation{at(1, 2, change("a"), nil), at(3, 4, change("b"), nil), at(5, 6, nil, "a")}, false},
		"a lost write":                        {[]porcupine.Operation{at(1, 2, change("a"), nil), at(3, 4, nil, "")}, false},
		"a read beside a write":               {[]porcupine.Operation{at(1, 5, change("a"), nil), at(2, 3, nil, ""), at(2, 4, nil, "a")}, true},
		"a write may happen late":             {[]porcupine.Operation{at(1, 0, change("a"), nil), at(3, 4, nil, ""), at(5, 6, nil, "a")}, true},
		"a write happens once":                {[]porcupine.Operation{at(1, 0, change("a"), nil), at(3, 4, nil, "a"), at(5, 6, change("b"), nil), at(7, 8, nil, "a")}, false},
		"what was read stays, even if unsure": {[]porcupine.Operation{at(1, 0, change("a"), nil), at(3, 4, nil, "a"), at(5, 6, nil, "")}, false},
	} {
		h := New()
		h.registers["x"] = c.ops
		if faults := h.Check(nil, time.Minute); (len(faults) == 0) != c.good {
			t.Errorf("%s: %v", name, faults)
		}
	}
}

func TestLog_AcceptsOnlyLinearizableHistories(t *testing.T) {
	ops := []porcupine.Operation{at(1, 4, change("a"), nil), at(2, 3, change("b"), nil), at(5, 6, change("c"), nil), at(5, 0, change("d"), nil)}
	for found, fault := range map[string]string{
		"a b c": "", "b a c": "", "a b d c": "", "a b c d": "",
		"a c b": "not linearizable", "d a b c": "not linearizable",
		"a b": "lost \"c\"", "a b c b": "twice", "a b c e": "only 3 were sent",
	} {
		h := New()
		h.logs["x"] = append([]porcupine.Operation{}, ops...)
		faults := strings.Join(h.Check(map[string][]string{"x": strings.Fields(found)}, time.Minute), "; ")
		if fault == "" && faults != "" || !strings.Contains(faults, fault) {
			t.Errorf("%s: %q, want %q", found, faults, fault)
		}
	}
}

func TestCount_MustIncludeAcknowledgedValues(t *testing.T) {
	for count, good := range map[int]bool{0: false, 1: true, 2: true, 3: false} {
		h := New()
		h.logs["x"] = []porcupine.Operation{at(1, 2, change("a"), nil), at(3, 6, change("b"), nil), at(4, 5, nil, count)}
		if faults := h.Check(map[string][]string{"x": {"a", "b"}}, time.Minute); (len(faults) == 0) != good {
			t.Errorf("count %d: %v", count, faults)
		}
	}
}
