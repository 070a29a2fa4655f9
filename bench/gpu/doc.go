// Package gpu tests how the processes of a GPU build share emulated GPUs. The script "run" measures a real GPU.
package gpu
