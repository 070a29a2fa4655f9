// Package kerneltest provides the conformance test suite for kernel implementations, which must
// produce results that are bit-identical to those of the portable path. It also provides helpers
// with which other packages' tests run the GPU kernels without a GPU.
package kerneltest
