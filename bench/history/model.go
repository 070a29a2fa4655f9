package history

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// registerModel is a text that reads return as it was last written.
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

// logModel is a log of which the end is known: the output of each operation is its value's place there,
// and the state is how many values the log has. So the search never tries two orders.
func logModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, output any) (bool, any) {
			if input == nil { // a count
				return state == output, state
			}
			return state == output, state.(int) + 1
		},
	}
}

// placeInLog sets the outputs of the operations on a log to their places among the values that were
// found in it. It leaves out those that were not found, of which those that were acknowledged are
// faults, as are values that were found twice or never sent.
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
			placed, counts = append(placed, o), counts+1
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
