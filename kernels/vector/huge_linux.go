package vector

import "syscall"

// adviseHugePages asks for huge pages. It is only a hint: without them the memory is slower, not wrong.
func adviseHugePages(memory []byte) { _ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE) }
