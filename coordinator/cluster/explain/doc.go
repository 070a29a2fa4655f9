// Package explain derives views and texts for people from the replicated state, such as the items that need attention. Apply
// cannot reach this package, so its texts are not part of the state hash and may change without a feature level. See
// "Texts for people" in coordinator/cluster/state/DESIGN.md.
package explain
