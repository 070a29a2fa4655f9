// Package kernels defines the numerical contract that every compute engine implements: shapes,
// memory layouts, constants, elementary functions, fixed-point conversion and counter-based random
// numbers. Each is specified bit for bit. DESIGN.md states the contract and lists golden vectors.
package kernels
