// Package idle measures the resource usage of an idle cluster, and the costs that remain after erasures.
package idle
