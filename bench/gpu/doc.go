// Package gpu tests how the processes of a GPU build share emulated GPUs. The script "run" builds and starts the
// program in the directory suite, which measures a real GPU.
package gpu
