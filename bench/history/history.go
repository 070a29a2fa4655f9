// Package history records the requests and responses of concurrent clients and checks with
// Porcupine that they are linearizable: each operation appears to take effect at a single instant
// between its call and its return.
package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// History records operations on read-write registers and on append-only logs. It is safe for concurrent use.
type History struct {
	start time.Time

	mu        sync.Mutex // guards the fields below
	registers map[string][]porcupine.Operation
	logs      map[string][]porcupine.Operation
}

// New returns an empty history.
func New() *History {
	return &History{start: time.Now(), registers: map[string][]porcupine.Operation{}, logs: map[string][]porcupine.Operation{}}
}

// change is the input of a write or an append. Reads have a nil input.
type change string

// never is the return time of a change whose outcome is unknown. Such a change may take effect at any later time.
const never = math.MaxInt64

// Write calls do and records it as a write to a register. If do fails, the outcome is recorded as unknown.
func (h *History) Write(register, value string, do func() error) error {
	return h.change(h.registers, register, value, do)
}

// Append calls do and records it as an append to a log. Values must be unique within a log. If do fails, the outcome is
// recorded as unknown.
func (h *History) Append(log, value string, do func() error) error {
	return h.change(h.logs, log, value, do)
}

func (h *History) change(of map[string][]porcupine.Operation, key, value string, do func() error) error {
	o := porcupine.Operation{Input: change(value), Call: h.now()}
	err := do()
	o.Return = h.now()
	if err != nil {
		o.Return = never
	}
	h.add(of, key, o)
	return err
}

// Read calls do and records the returned values as reads of the registers that the map's keys name. Registers are
// initially empty. A failed read carries no information and is not recorded.
func (h *History) Read(do func() (values map[string]string, err error)) error {
	called := h.now()
	values, err := do()
	if err != nil {
		return err
	}
	returned := h.now()
	for register, value := range values {
		h.add(h.registers, register, porcupine.Operation{Call: called, Output: value, Return: returned})
	}
	return nil
}

// Count calls do and records it as a read of a log's length. A failed read is not recorded.
func (h *History) Count(log string, do func() (int, error)) error {
	called := h.now()
	n, err := do()
	if err == nil {
		h.add(h.logs, log, porcupine.Operation{Call: called, Output: n, Return: h.now()})
	}
	return err
}

func (h *History) now() int64 { return int64(time.Since(h.start)) }

func (h *History) add(to map[string][]porcupine.Operation, key string, o porcupine.Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	to[key] = append(to[key], o)
}

// Len returns the number of operations whose outcome is known, and the number whose outcome is unknown.
func (h *History) Len() (known, unknown int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, all := range []map[string][]porcupine.Operation{h.registers, h.logs} {
		for _, ops := range all {
			for _, o := range ops {
				if o.Return == never {
					unknown++
				} else {
					known++
				}
			}
		}
	}
	return known, unknown
}

// Check returns the consistency violations in the registers and logs. The map holds each log's final values, read after
// the last operation. limit is the time limit for checking one register or log.
func (h *History) Check(found map[string][]string, limit time.Duration) (faults []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(h.registers)) {
		faults = append(faults, checkKey(key, registerModel(), h.registers[key], limit)...)
	}
	for _, key := range slices.Sorted(maps.Keys(h.logs)) {
		ops, wrong := placeInLog(key, h.logs[key], found[key])
		faults = append(append(faults, wrong...), checkKey(key, logModel(), ops, limit)...)
	}
	return faults
}

// checkKey returns the linearizability violations of one register or log.
func checkKey(key string, model porcupine.Model, ops []porcupine.Operation, limit time.Duration) []string {
	switch porcupine.CheckOperationsTimeout(model, ops, limit) {
	case porcupine.Illegal:
		return []string{fmt.Sprintf("%s is not linearizable:\n%s", key, describeOperations(ops))}
	case porcupine.Unknown:
		return []string{fmt.Sprintf("%s: %d operations were not checked within %v", key, len(ops), limit)}
	case porcupine.Ok:
	}
	return nil
}

// describeOperations lists operations by the time of their call.
func describeOperations(ops []porcupine.Operation) string {
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	var text strings.Builder
	for _, o := range ops {
		returned := "never"
		if o.Return != never {
			returned = time.Duration(o.Return).String()
		}
		fmt.Fprintf(&text, "  %v to %s: ", time.Duration(o.Call), returned)
		if o.Input == nil {
			fmt.Fprintf(&text, "read %#v\n", o.Output)
		} else {
			fmt.Fprintf(&text, "write %q\n", o.Input)
		}
	}
	return text.String()
}
