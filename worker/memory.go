package worker

import (
	"runtime/debug"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// reserveMemory counts a task in the worker's memory budget until release is called. The replicas' cache has made room for
// the task when reserveMemory returns.
func (n *Node) reserveMemory(a wire.Assignment) (release func()) {
	reserve := n.memory.ReserveTask
	if a.Stage.Run == jobfile.Service {
		reserve = n.memory.ReserveReplica
	}
	unreserve := reserve(a.Task.Granted.MemoryMB << 20)
	if hasEvicted := n.replicaServer.resizeCache(n.memory); hasEvicted {
		debug.FreeOSMemory() // the command of an exec stage cannot reuse this process's garbage
	}
	return func() {
		unreserve()
		n.replicaServer.resizeCache(n.memory)
	}
}
