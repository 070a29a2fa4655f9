// Package overload measures how a cluster behaves at a multiple of its capacity. Run it with `make bench-overload`.
package overload
