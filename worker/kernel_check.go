package worker

import (
	"cohort/coordinator/wire"
	"cohort/kernels/cpu"
	"cohort/worker/device"
	"cohort/worker/task"
)

// checkKernels implements task.Env.CheckKernels. It also fails on a worker that an audit has found faulty, because the
// coordinator may assign a task before it learns of the fault.
func (n *Node) checkKernels(path string) error {
	if f := n.fault(); f != nil && f.Evidence == wire.EvidenceProof {
		return &task.WrongArithmeticError{Reason: "an earlier check failed"}
	}
	if err := device.CheckCPU(cpu.Path(path)); err != nil {
		return &task.WrongArithmeticError{Reason: err.Error()}
	}
	return nil
}
