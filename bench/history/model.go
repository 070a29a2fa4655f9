package history

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// registerModel models a string register, whose reads return the last written value.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			if value, ok := input.(change); ok {
				return true, string(value)
			}
			return state == output, state
		},
	}
}

// logModel models an append-only log whose final contents are known. The state is the log's length, and the output of
// an append is its value's final index. This fixes the order of the appends, so the checker never has to try other
// orders.
func logModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, output any) (bool, any) {
			if input == nil { // a read of the length
				return state == output, state
			}
			return state == output, state.(int) + 1
		},
	}
}

// placeInLog sets the output of each append to its value's index in the log's final contents. It drops appends whose
// value is not in the log. It reports a fault for each missing acknowledged value, for duplicates, and for values that
// were never sent.
func placeInLog(key string, ops []porcupine.Operation, found []string) (placed []porcupine.Operation, faults []string) {
	places := map[string]int{}
	for k, value := range found {
		if _, twice := places[value]; twice {
			faults = append(faults, fmt.Sprintf("%s has %q twice", key, value))
		}
		places[value] = k
	}
	counts := 0
	for _, o := range ops {
		if o.Input == nil {
			placed = append(placed, o)
			counts++
			continue
		}
		value := string(o.Input.(change))
		place, ok := places[value]
		switch {
		case ok:
			o.Output = place
			placed = append(placed, o)
		case o.Return != never:
			faults = append(faults, fmt.Sprintf("%s has lost %q, which was acknowledged", key, value))
		}
	}
	if len(placed)-counts < len(places) {
		faults = append(faults, fmt.Sprintf("%s has %d values of which only %d were sent", key, len(places), len(placed)-counts))
	}
	return placed, faults
}
