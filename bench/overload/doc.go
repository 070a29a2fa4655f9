// Package overload measures how a cluster behaves at a multiple of its capacity. Run it with `make bench-overload`.
// `FLAGS="-before /path/to/old -loads 3"` runs two binaries side by side, at the same offered rate. With `-retries`, the
// clients retry rejected requests.
package overload
