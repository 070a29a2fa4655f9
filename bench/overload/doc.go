// Package overload measures how a cluster behaves at a multiple of its capacity. Run it with `make bench-overload`.
// `FLAGS="-before /path/to/old -loads 3"` compares two binaries in alternation, at the same offered rate.
package overload
