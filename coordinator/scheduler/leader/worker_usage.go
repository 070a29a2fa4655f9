package leader

import "cohort/coordinator/wire"

// workerUsage holds the readings from a worker's last lease renewal.
type workerUsage struct {
	machine *wire.MachineUse
	gpus    []wire.GPUUse
}

// recordUsage replaces a worker's readings, even if the renewal has none.
func (l *Leases) recordUsage(id string, r wire.RenewRequest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.usage[id] = workerUsage{machine: r.Machine, gpus: r.GPUUse}
}

// Machine returns the load of a worker's machine, or nil if it is unknown. The caller must not modify the result.
func (l *Leases) Machine(id string) *wire.MachineUse {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.usage[id].machine
}

// GPUUse returns the usage of a worker's GPUs, or nil if it is unknown. The caller must not modify the result.
func (l *Leases) GPUUse(id string) []wire.GPUUse {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.usage[id].gpus
}
